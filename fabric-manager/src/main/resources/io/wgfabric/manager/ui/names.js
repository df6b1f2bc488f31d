// DNS view: records and upstream servers.
import { byName, get, mutate } from "./api.js";
import { confirmDialog, runAction } from "./dialog.js";
import { button, el, field, form, input, mono, render, table } from "./dom.js";

export const title = "DNS";

async function removeRecord(name, context) {
  if (await confirmDialog(`Remove ${name}?`, "Nodes will no longer resolve this name.", "Remove", [], true)) {
    await runAction(() => mutate("DELETE", `/v1/dns/records/${encodeURIComponent(name)}`), `${name} removed`);
    context.refresh();
  }
}

function addRecordForm(context) {
  const fields = [
    field("Name", input("name", { required: true, placeholder: "db" })),
    field("Target (IP address or node name)", input("target", { required: true, class: "mono" }))];
  return el("section", { class: "card" }, form("Add record", fields, async (values, formElement) => {
    if (await runAction(() => mutate("POST", "/v1/dns/records", values), `${values.name} added`)) {
      formElement.reset();
      context.refresh();
    }
  }));
}

export function mount(container, context) {
  const rows = el("div", {});
  container.append(...(context.canWrite ? [addRecordForm(context), el("br")] : []), rows);
  return {
    async update() {
      const dns = await get("/v1/dns");
      const names = dns.names.sort((a, b) => a.node - b.node || byName(a, b));
      render(rows, table(`DNS records in ${dns.domain}, custom records first`, ["Name", "Type", "Target", "Actions"], [
        ...dns.upstreams.map((rule) => [rule.domain, "upstream", mono(rule.servers.join(", ")), ""]),
        ...names.map((row) => [row.name, row.type, mono(row.target),
          context.canWrite && !row.node ? button("Remove", `${row.name} ${row.target}`, () => removeRecord(row.name, context), "danger") : ""]),
      ], "No DNS records."));
    },
  };
}
