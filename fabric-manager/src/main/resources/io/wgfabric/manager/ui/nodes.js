import { byName, change, list } from "./api.js";
import { ask, attempt } from "./dialog.js";
import { age, button, bytes, el, field, input, items, moment, role, show, status, table } from "./dom.js";
import { addMachine } from "./tokens.js";

export const title = "Nodes";

const path = (node, rest = "") => `/v1/nodes/${encodeURIComponent(node.id)}${rest}`;

async function quarantine(node) {
  const answer = await ask(`Quarantine ${node.name}?`, "It is taken off every other node’s interface within seconds.", "Quarantine",
    [field("Reason", el("input", { id: "reason", name: "reason", required: true, maxlength: "200" })),
      field("Ends by itself after minutes (empty: when it is released)",
        el("input", { id: "minutes", name: "minutes", type: "number", min: "1" }))], true);
  return answer && attempt(() => change("POST", path(node, "/quarantine"),
    { reason: answer.reason, ...(answer.minutes ? { seconds: Number(answer.minutes) * 60 } : {}) }),
  `${node.name} is quarantined`);
}

async function act(node, word, text, done, danger, method, rest) {
  const answer = await ask(`${word} ${node.name}?`, text, word, [], danger);
  return answer && attempt(() => change(method, path(node, rest)), `${node.name} ${done}`);
}

async function edit(node) {
  const answer = await ask(`Edit ${node.name}`, "Others find it by its name, and the access policy knows it by its name and tags.", "Save", [
    field("Name", input("node-name", { value: node.name, required: true, maxlength: "63" })),
    field("Tags, by commas", input("node-tags", { value: node.tags.join(", ") }))]);
  return answer && attempt(async () => {
    const [name, tags] = [answer["node-name"].trim(), items(answer["node-tags"])];
    if (name !== node.name) await change("PUT", path(node, "/name"), { name });
    if (tags.join() !== node.tags.join()) await change("PUT", path(node, "/tags"), { tags });
  }, "It is saved");
}

const ACTIONS = {
  Approve: (node) => act(node, "Approve", "It is let into the mesh.", "is approved", false, "POST", "/approve"),
  Release: (node) => act(node, "Release", "It comes back into the mesh.", "is released", false, "POST", "/release"),
  Edit: edit,
  Rotate: (node) => act(node, "Rotate", "It makes new keys; no packet is lost.", "rotates its keys", false, "POST", "/rotate"),
  Quarantine: quarantine,
  Remove: (node) => act(node, "Remove", "It is out for good, and the token that it joined with admits nobody any more.", "is removed", true, "DELETE", ""),
};

function possible(node) {
  if (node.status === "pending") return ["Approve", "Quarantine", "Remove"];
  if (node.status === "quarantined") return ["Release", "Remove"];
  return ["Edit", ...(node.device ? [] : ["Rotate"]), "Quarantine", "Remove"];
}

export function actions(node, context, labels = possible(node)) {
  if (!context.mayAct || labels.length === 0) {
    return "";
  }
  return el("span", { class: "buttons", role: "group", "aria-label": `Actions on ${node.name}` },
    ...labels.map((label) => button(label, `${node.id} ${label}`, async () => {
      await ACTIONS[label](node);
      context.refresh();
    }, label === "Remove" ? "danger" : "")));
}

function row(node, context) {
  const two = (first, second) => el("span", {}, first, second && el("small", {}, second));
  const tunnel = node.backend === undefined || node.backend === "none"
    ? "–"
    : el("span", { title: `${node.backend}; handshakes ${age(node.traffic?.newestHandshakeSeconds)} to ${age(node.traffic?.oldestHandshakeSeconds)} ago` },
      two(`${node.peers} peers`, `↓\u00a0${bytes(node.traffic?.receivedBytes ?? 0)} ↑\u00a0${bytes(node.traffic?.sentBytes ?? 0)}`));
  return [
    el("span", { title: node.id }, node.name, el("span", { class: "tags" }, ...node.tags.map((tag) => el("span", {}, tag)))),
    two(el("span", {}, status(node.status), " ", node.rotation && status("rotating")), node.status === "online" ? null : node.cause),
    two(role(node) + (node.hub ? ", hub" : "") + (node.ephemeral ? ", ephemeral" : ""), node.version),
    el("span", { class: "mono lines" }, node.addresses.join("\n")),
    moment(node.lastSeen),
    tunnel,
    actions(node, context),
  ];
}

export function open(place, context) {
  const filter = el("input", { id: "filter", type: "search", placeholder: "name, address, status, tag", size: "32", value: context.find });
  const rows = el("div", {});
  let nodes = [];
  let shown = "";
  const draw = (force) => {
    const wanted = filter.value.trim().toLowerCase();
    const found = nodes.filter((node) =>
      [node.name, node.status, role(node), node.id, ...node.addresses, ...node.tags].some((text) => text.toLowerCase().includes(wanted)));
    const mark = JSON.stringify(found);
    if (force || mark !== shown) {
      shown = mark;
      show(rows, table(`${found.length} of ${nodes.length} nodes`,
        ["Name", "Status", "Role", "Addresses", "Last seen", "Tunnel", "Actions"],
        found.map((node) => row(node, context)),
        nodes.length === 0 ? "No node has joined yet: create a token." : "No node fits."));
    }
  };
  if (context.mayAct) {
    context.tools.append(button("Add a machine", "machine", () => addMachine(context), "main"));
  }
  filter.addEventListener("input", () => draw(false));
  place.append(el("form", { role: "search" }, field("Find", filter)), el("br"), rows);
  place.firstChild.addEventListener("submit", (event) => event.preventDefault());
  return {
    async update() {
      nodes = (await list("/v1/nodes")).sort(byName);
      draw(false);
    },
  };
}
