import { byName, list, mutate } from "./api.js";
import { copyableList } from "./clipboard.js";
import { confirmDialog, runAction } from "./dialog.js";
import { button, checkbox, count, el, field, formatBytes, iconButton, input, nodeLink, relativeTime, render, roleLabel, splitList, status, tagList, twoLines } from "./dom.js";
import { isHub } from "./pairs.js";
import { resetPagination, sortBy, table } from "./table.js";
import { addNode } from "./tokens.js";

export const title = "Nodes";
export const description = "The managers, peers and devices in this cluster.";

const nodePath = (node, suffix = "") => `/v1/nodes/${encodeURIComponent(node.id)}${suffix}`;

async function quarantine(node) {
  const values = await confirmDialog(`Quarantine ${node.name}?`, "The node will be removed from every other node’s WireGuard configuration within seconds.", "Quarantine",
    [field("Reason", el("input", { id: "reason", name: "reason", required: true, maxlength: "200" })),
      field("Duration in minutes (default: until released)",
        el("input", { id: "minutes", name: "minutes", type: "number", min: "1" }))], true);
  return values && runAction(() => mutate("POST", nodePath(node, "/quarantine"),
    { reason: values.reason, ...(values.minutes ? { seconds: Number(values.minutes) * 60 } : {}) }),
  `${node.name} quarantined`);
}

async function confirmAction(node, verb, text, successText, danger, method, suffix) {
  const confirmed = await confirmDialog(`${verb} ${node.name}?`, text, verb, [], danger);
  return confirmed && runAction(() => mutate(method, nodePath(node, suffix)), `${node.name} ${successText}`);
}

async function edit(node) {
  const values = await confirmDialog(`Edit ${node.name}`, "The name is used in DNS. The access policy selects nodes by name and tags.", "Save", [
    field("Name", input("node-name", { value: node.name, required: true, maxlength: "63" })),
    field("Tags (comma-separated)", input("node-tags", { value: node.tags.join(", ") })),
    ...(node.device ? [field("Days until expiry (0: never; default: unchanged)", input("node-days", { type: "number", min: "0" }))] : []),
    ...(node.selfNamed ? [checkbox("node-approve", "Approve what this node calls itself, for use in policies, reservations and DNS records")] : [])]);
  return values && runAction(async () => {
    const [name, tags] = [values["node-name"].trim(), splitList(values["node-tags"])];
    if (name !== node.name) await mutate("PUT", nodePath(node, "/name"), { name });
    else if (values["node-approve"] === "on") await mutate("POST", nodePath(node, "/approve"));
    if (tags.join() !== node.tags.join()) await mutate("PUT", nodePath(node, "/tags"), { tags }, node.etag);
    const days = Number(values["node-days"]);
    if (values["node-days"]) await mutate("POST", `/v1/devices/${node.id}/renew`, { ttlSeconds: days * 86400 });
  }, "Changes saved");
}

const ACTIONS = {
  Approve: (node) => confirmAction(node, "Approve", "The node will be admitted to the mesh, with all access that is granted to its name.", "approved", false, "POST", "/approve"),
  Release: (node) => confirmAction(node, "Release", "The node will leave quarantine and rejoin the mesh.", "released", false, "POST", "/release"),
  Edit: edit,
  Rotate: (node) => confirmAction(node, "Rotate", "The node will generate new keys without dropping packets.", "is rotating its keys", false, "POST", "/rotate"),
  Quarantine: quarantine,
  Remove: (node) => confirmAction(node, "Remove", "The node will be permanently removed, and the token it joined with can no longer be used.", "removed", true, "DELETE", ""),
};

function availableActions(node) {
  if (node.status === "pending") return ["Approve", "Quarantine", "Remove"];
  if (node.status === "quarantined") return ["Release", "Remove"];
  return ["Edit", ...(node.device ? [] : ["Rotate"]), "Quarantine", "Remove"];
}

/** Creates the buttons for a node's actions. Compact buttons, for table rows, display only an icon. */
export function actionButtons(node, context, { labels = availableActions(node), compact = false } = {}) {
  const create = (label, ...rest) => (compact ? iconButton(label.toLowerCase(), label, ...rest) : button(label, ...rest));
  return context.canWrite && labels.length > 0 && el("span", { class: "buttons", role: "group", "aria-label": `Actions for ${node.name}` },
    ...labels.map((label) => create(label, `${node.id} ${label}`, async () => {
      await ACTIONS[label](node);
      context.refresh();
    }, label === "Remove" ? "danger" : "")));
}

export const describeRole = (node) => roleLabel(node) + (isHub(node) ? ", hub" : "") + (node.ephemeral ? ", ephemeral" : "");

export const transfer = ({ receivedBytes, sentBytes }) =>
  sortBy(receivedBytes + sentBytes, [`↓ ${formatBytes(receivedBytes)}`, `↑ ${formatBytes(sentBytes)}`].map((text) => text.replaceAll(" ", "\u00a0")).join(" "));

function row(node, context) {
  const traffic = node.device ?? node.traffic;
  return [
    () => el("span", {}, nodeLink(node.name, node.id), tagList(node.tags)),
    () => twoLines(el("span", {}, status(node.status), " ", node.rotation && status("rotating")), node.status === "online" ? null : node.cause),
    () => twoLines(describeRole(node), node.version),
    () => copyableList(node.addresses),
    () => relativeTime(node.lastSeen),
    () => (traffic ? transfer(traffic) : "–"),
    () => actionButtons(node, context, { compact: true }),
  ];
}

export function mount(container, context) {
  const filter = el("input", { id: "filter", type: "search", "aria-label": "Search", placeholder: "Search by name, address, status or tag", size: "40", value: context.params.get("find") });
  const rows = el("div", {});
  let nodes = [];
  let lastFingerprint = "";
  const draw = () => {
    const query = filter.value.trim().toLowerCase();
    const matches = nodes.filter((node) =>
      [node.name, node.status, roleLabel(node), node.id, ...node.addresses, ...node.tags].some((text) => text.toLowerCase().includes(query)));
    render(rows, table(`${matches.length} of ${count(nodes.length, "node")}`,
      ["Name", "Status", "Role", "Addresses", "Last seen", "Transfer", "Actions"],
      matches.map((node) => row(node, context)),
      nodes.length === 0 ? "No nodes yet. Create a join token to add one." : "No nodes match your search."));
  };
  if (context.canWrite) {
    context.toolbar.append(button("Add node", "machine", () => addNode(context), "main"));
  }
  filter.addEventListener("input", () => {
    context.setParams(filter.value === "" ? {} : { find: filter.value });
    resetPagination();
    draw();
  });
  container.append(el("div", { role: "search" }, filter), rows);
  return {
    async update() {
      nodes = (await list("/v1/nodes")).sort(byName);
      const fingerprint = JSON.stringify(nodes);
      if (fingerprint !== lastFingerprint) {
        lastFingerprint = fingerprint;
        draw();
      }
    },
  };
}
