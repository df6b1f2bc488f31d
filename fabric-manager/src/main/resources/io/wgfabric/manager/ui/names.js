// The names by which nodes find each other.
import { byName, change, get } from "./api.js";
import { ask, attempt } from "./dialog.js";
import { button, el, field, form, input, mono, show, table } from "./dom.js";

export const title = "Names";

async function remove(name, context) {
  if (await ask(`Remove ${name}?`, "No node finds this name any more.", "Remove", [], true)) {
    await attempt(() => change("DELETE", `/v1/dns/records/${encodeURIComponent(name)}`), `${name} is removed`);
    context.refresh();
  }
}

function creation(context) {
  const fields = [
    field("Name", input("name", { required: true, placeholder: "db" })),
    field("Address, or the name of a node", input("target", { required: true, class: "mono" }))];
  return el("section", { class: "card" }, form("Add name", fields, async (wish, filled) => {
    if (await attempt(() => change("POST", "/v1/dns/records", wish), `${wish.name} is added`)) {
      filled.reset();
      context.refresh();
    }
  }));
}

export function open(place, context) {
  const rows = el("div", {});
  place.append(...(context.mayAct ? [creation(context), el("br")] : []), rows);
  return {
    async update() {
      const dns = await get("/v1/dns");
      const names = dns.names.sort((a, b) => a.node - b.node || byName(a, b));
      show(rows, table(`Names in ${dns.domain}, those that were added first`, ["Name", "Type", "Target", "Actions"], [
        ...dns.upstreams.map((rule) => [rule.domain, "name servers", mono(rule.servers.join(", ")), ""]),
        ...names.map((row) => [row.name, row.type, mono(row.target),
          context.mayAct && !row.node ? button("Remove", `${row.name} ${row.target}`, () => remove(row.name, context), "danger") : ""]),
      ], "There is no name yet."));
    },
  };
}
