// Routes view: subnet routes and hubs.
import { byName, get, list, mutate } from "./api.js";
import { copyable, copyableList } from "./clipboard.js";
import { confirmDialog, runAction } from "./dialog.js";
import { button, checkbox, count, el, nodeLink, render, status } from "./dom.js";
import { isActive } from "./pairs.js";
import { table } from "./table.js";

export const title = "Routes";
export const description = "Subnets, exit nodes and hubs that nodes make available to each other.";

const COLUMNS = ["Subnet", "Router", "State", "Actions"];
const MAX_PENDING_ROUTES = 5;

async function setRoute(node, network, approve, context) {
  const values = await confirmDialog(`${approve ? "Approve" : "Withdraw"} ${network}?`,
    approve ? `Traffic to this subnet will be routed through ${node.name}.` : `Traffic to this subnet will no longer be routed through ${node.name}.`,
    approve ? "Approve" : "Withdraw", approve ? [checkbox("site", "Another router serves the same site (failover)")] : [], !approve);
  if (values) {
    const routes = [...(node.routes ?? []).filter((route) => route !== network), ...(approve ? [network] : [])];
    await runAction(() => mutate("PUT", `/v1/nodes/${node.id}/routes?same-site=${values.site === "on"}`, { routes }, node.etag),
      `${network} ${approve ? "approved" : "withdrawn"}`);
    context.refresh();
  }
}

async function setHub(node, context) {
  const action = node.hub ? "Disable hub" : "Enable hub";
  if (await confirmDialog(`${node.hub ? "Stop using" : "Use"} ${node.name} as a hub?`, "A hub can read the traffic that it forwards between other nodes.", action)) {
    await runAction(() => mutate("PUT", `/v1/nodes/${node.id}/hub`, { hub: !node.hub }), "Changes saved");
    context.refresh();
  }
}

/** A route that a permanent tag approves cannot be withdrawn from one node, so its row names the tag instead. */
function routeRow(node, network, context, tagRoutes = []) {
  const approved = node.routes?.includes(network) ?? false;
  const byTag = approved && tagRoutes.find(({ tag, routes }) =>
    routes.includes(network) && node.tags?.includes(tag) && !node.tagGrants?.some((grant) => grant.tag === tag));
  return [
    el("span", {}, copyable(network), network.endsWith("/0") && el("small", {}, "exit node")),
    nodeLink(node.name, node.id),
    status(!approved ? "advertised" : node.standbyRoutes?.includes(network) ? "standby" : "approved"),
    byTag ? `by tag:${byTag.tag}` : context.canWrite ? button(approved ? "Withdraw" : "Approve", `${node.id} ${network}`, () => setRoute(node, network, !approved, context), approved ? "danger" : "") : ""];
}

/** Lists the subnets that nodes advertise. A node that advertises an address pool offers to be a hub instead. */
export function routeTable(nodes, cluster, context, tagRoutes) {
  const rows = nodes.flatMap((node) =>
    (node.advertisedRoutes ?? []).filter((network) => !cluster.pools.includes(network)).map((network) => routeRow(node, network, context, tagRoutes)));
  return table("Subnet routes", COLUMNS, rows,
    "No subnet routes. To advertise one, run “fabric peer advertise-routes 192.168.7.0/24” on the node.");
}

/** Lists the advertised subnets that await approval, if there are any. */
export function pendingRoutes(nodes, cluster, context) {
  const rows = nodes.filter(isActive).flatMap((node) => (node.advertisedRoutes ?? [])
    .filter((network) => !cluster.pools.includes(network) && !node.routes?.includes(network)).map((network) => routeRow(node, network, context)));
  return rows.length > 0 && table(`${count(rows.length, "route")} awaiting approval`, COLUMNS, rows.slice(0, MAX_PENDING_ROUTES), "", { sortable: false });
}

/** A hub needs an endpoint. Devices need a gateway, which must be a hub, and so does the hub topology. */
function canToggleHub(node, nodes, mesh, gateways) {
  if (!node.hub) {
    return node.endpoints.addresses.length > 0;
  }
  const isOnlyGateway = gateways.nodes.length === 1 && gateways.nodes[0] === node.name && nodes.some((other) => other.device);
  return !isOnlyGateway && (mesh.topology !== "hub" || mesh.hubs.some((name) => name !== node.name));
}

export function mount(container, context) {
  return {
    async update(cluster) {
      const [nodes, mesh, gateways, tagRoutes] = await Promise.all([
        list("/v1/nodes"), get("/v1/mesh"), get("/v1/gateways"), list("/v1/tag-routes")]);
      nodes.sort(byName);
      const isPool = (network) => cluster.pools.includes(network);
      const hubCandidates = nodes.filter((node) => node.backend !== "none").filter((node) => node.hub || node.role === "mgmt" || node.advertisedRoutes?.some(isPool));
      render(container,
        routeTable(nodes, cluster, context, tagRoutes),
        table("Routes that are approved in advance", ["Tag", "Subnets"],
          tagRoutes.map(({ tag, routes }) => [tag, () => copyableList(routes)]),
          "No routes are approved in advance. To approve some for a tag, use “fabric node tag-routes”."),
        el("h2", {}, "Hubs"),
        table("Nodes that can forward traffic for other nodes", ["Node", "State", "Actions"],
          hubCandidates.map((node) => [nodeLink(node.name, node.id), node.hub ? status("hub") : el("span", { class: "status advertised" }, "eligible"),
            context.canWrite && canToggleHub(node, nodes, mesh, gateways) ? button(node.hub ? "Disable hub" : "Enable hub", `hub ${node.id}`, () => setHub(node, context)) : ""]),
          "No nodes are eligible to be a hub."));
    },
  };
}
