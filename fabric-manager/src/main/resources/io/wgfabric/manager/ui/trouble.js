// Finds what is wrong, by name, the gravest first. A device that is offline is no trouble: phones sleep.
import { byName, list } from "./api.js";
import { el, link, moment } from "./dom.js";
import { actions } from "./nodes.js";

const MOST = 10;

const DECIDING = ["leader", "follower", "learner"];

/** @returns items with "grave", "text", and the "node" that they are about with the "actions" that mend it */
function ofNode(node, now) {
  const item = (grave, text, ...wanted) => [{ grave, node, text, actions: wanted }];
  const manager = now.managers.find((each) => each.id === node.id);
  if (node.status === "quarantined") return item(false, [`is in quarantine: ${node.cause}`], "Release", "Remove");
  if (node.status === "pending") return item(false, ["waits for approval"], "Approve", "Remove");
  if (manager && !DECIDING.includes(manager.role)) {
    return item(true, ["is a manager that takes no part in decisions. Start it, or remove it if its disk is lost."], "Remove");
  }
  if (node.device) return [];
  if (node.status === "offline") return item(true, ["went offline ", moment(node.statusSince), ". Look at its agent, or remove it if it is gone."], "Remove");
  if (node.status === "suspect") return item(false, ["misses heartbeats"]);
  if (node.drift) return item(true, [`has another configuration than was decided: ${node.drift}`], "Quarantine");
  if (node.open) return item(true, [`lets in everything: ${node.open}`], "Quarantine");
  return [];
}

function find(now, nodes) {
  const weight = (item) => 2 * item.grave + (item.node.role === "mgmt");
  const found = [...nodes].sort(byName).flatMap((node) => ofNode(node, now)).sort((a, b) => weight(b) - weight(a));
  return now.stale || !now.leader
    ? [{ grave: true, text: ["No majority of the managers answers. Tunnels go on, but nothing can be changed: start the managers below."] }, ...found]
    : found;
}

const count = (found) => `${found.length} ${found.length === 1 ? "thing needs" : "things need"} a look`;

const level = (found) => (found.some((item) => item.grave) ? "grave" : "mild");

/** Shows in every view that there is trouble. The nodes are fetched only if their counts say that there may be some. */
export async function announce(place, now) {
  const calm = now.nodes.online === now.nodes.total && now.managers.every((manager) => DECIDING.includes(manager.role));
  const found = find(now, calm ? [] : await list("/v1/nodes"));
  place.replaceChildren(found.length === 0 ? "" : el("a", { class: `badge ${level(found)}`, href: "#overview" }, count(found)));
}

export function section(now, nodes, context) {
  const found = find(now, nodes);
  if (found.length === 0) {
    return el("p", { class: "card status online" }, "All managers and nodes are well");
  }
  return el("section", { class: `trouble ${level(found)}` },
    el("h2", {}, count(found)),
    el("ul", {}, ...found.slice(0, MOST).map((item) =>
      el("li", { class: item.grave ? "grave" : "mild" },
        el("p", {}, item.node && link(item.node.name, "nodes", item.node.name), " ", ...item.text),
        item.node && actions(item.node, context, item.actions)))),
    found.length > MOST && el("p", {}, link(`and ${found.length - MOST} more`, "nodes")));
}
