// DNS view: records, services and upstream servers.
import { byName, get, mutate } from "./api.js";
import { copyable, copyableList } from "./clipboard.js";
import { confirmDialog, runAction } from "./dialog.js";
import { button, el, field, form, input, nodeLink, render, select } from "./dom.js";
import { table } from "./table.js";

export const title = "DNS";
export const description = "The names that nodes resolve in the overlay network.";

const TYPES = [["", "A, AAAA or CNAME"], ["SRV", "SRV"], ["TXT", "TXT"]];
const TARGET_HINTS = { "": "address or name", SRV: "priority weight port node", TXT: "text" };

async function removeRecord(name, context) {
  if (await confirmDialog(`Remove ${name}?`, "This removes all records with this name.", "Remove", [], true)) {
    await runAction(() => mutate("DELETE", `/v1/dns/records/${encodeURIComponent(name)}`), `${name} removed`);
    context.refresh();
  }
}

function addRecordForm(context) {
  const type = select("type", TYPES);
  const target = input("target", { required: true, class: "mono" });
  const showHint = () => target.setAttribute("placeholder", TARGET_HINTS[type.value]);
  type.addEventListener("change", showHint);
  showHint();
  const fields = [
    field("Name", input("name", { required: true, placeholder: "db or *.apps" })), field("Type", type), field("Target", target)];
  return el("section", { class: "card" }, form("Add record", fields, async (values, formElement) => {
    const record = { ...values, type: values.type || undefined };
    if (await runAction(() => mutate("POST", "/v1/dns/records", record), `${values.name} added`)) {
      formElement.reset();
      showHint();
      context.refresh();
    }
  }));
}

export function mount(container, context) {
  const rows = el("div", {});
  container.append(...(context.canWrite ? [addRecordForm(context)] : []), rows);
  return {
    async update() {
      const dns = await get("/v1/dns");
      const names = dns.names.sort((a, b) => a.node - b.node || byName(a, b));
      render(rows, table(`DNS records in ${dns.domain}`, ["Name", "Type", "Target", "Actions"], [
        ...dns.upstreams.map((rule) => [rule.domain, "upstream", copyableList(rule.servers), ""]),
        ...dns.services.map((service) => [service.name, "service",
          `tag:${service.tag}: ${service.replicas.join(", ") || "no healthy replica"}`, ""]),
        ...names.map((row) => [row.node ? () => nodeLink(row.name) : row.name, row.type, () => copyable(row.target),
          context.canWrite && !row.node ? button("Remove", `${row.name} ${row.target}`, () => removeRecord(row.name, context), "danger") : ""]),
      ], "No DNS records."));
    },
  };
}
