// The networks behind nodes, and the nodes that forward between others.
import { byName, change, list } from "./api.js";
import { ask, attempt } from "./dialog.js";
import { button, checkbox, el, link, mono, show, status, table } from "./dom.js";

export const title = "Routes";

async function setRoute(node, network, approve, context) {
  const answer = await ask(`${approve ? "Approve" : "Withdraw"} ${network}?`,
    approve ? `Other nodes send to it through ${node.name}.` : `Other nodes no longer send to it through ${node.name}.`,
    approve ? "Approve" : "Withdraw", approve ? [checkbox("site", "Another node leads to the same machines")] : [], !approve);
  if (answer) {
    const networks = [...(node.routes ?? []).filter((each) => each !== network), ...(approve ? [network] : [])];
    await attempt(() => change("PUT", `/v1/nodes/${node.id}/routes?same-site=${answer.site === "on"}`, { networks }),
      `${network} is ${approve ? "approved" : "withdrawn"}`);
    context.refresh();
  }
}

async function setHub(node, context) {
  const action = node.hub ? "End" : "Make hub";
  if (await ask(`${node.name}: ${node.hub ? "no hub any more" : "a hub"}?`, "A hub can read what it forwards between others.", action)) {
    await attempt(() => change("PUT", `/v1/nodes/${node.id}/hub`, { hub: !node.hub }), "It is saved");
    context.refresh();
  }
}

function routeRow(node, network, context) {
  const approved = node.routes?.includes(network) ?? false;
  return [
    el("span", {}, mono(network), network.endsWith("/0") && el("small", {}, "the internet")),
    link(node.name, "nodes", node.name),
    status(!approved ? "offered" : node.standbyRoutes?.includes(network) ? "standby" : "approved"),
    context.mayAct ? button(approved ? "Withdraw" : "Approve", `${node.id} ${network}`, () => setRoute(node, network, !approved, context), approved ? "danger" : "") : ""];
}

export function open(place, context) {
  return {
    async update(now) {
      const nodes = (await list("/v1/nodes")).sort(byName);
      const isPool = (network) => now.pools.includes(network);
      const routes = nodes.flatMap((node) =>
        (node.offeredRoutes ?? []).filter((network) => !isPool(network)).map((network) => routeRow(node, network, context)));
      const willing = nodes.filter((node) => node.hub || node.role === "mgmt" || node.offeredRoutes?.some(isPool));
      show(place,
        table("Networks behind nodes", ["Network", "Through", "State", "Actions"], routes,
          "No node offers a network; “fabric peer offer 192.168.7.0/24” on a node does."),
        el("h2", {}, "Hubs"),
        table("Nodes that can forward between others", ["Node", "State", "Actions"],
          willing.map((node) => [node.name, status(node.hub ? "hub" : "offered"),
            context.mayAct ? button(node.hub ? "End" : "Make hub", `hub ${node.id}`, () => setHub(node, context)) : ""]),
          "No node offers to be a hub."));
    },
  };
}
