// The page of one node or device, including one that has been removed.
import { byName, get, list } from "./api.js";
import { auditTable, search } from "./audit.js";
import { copyable, copyableList } from "./clipboard.js";
import { count, el, formatAge, link, nodeLink, properties, relativeTime, render, status, tagList } from "./dom.js";
import { actionButtons, describeRole, transfer } from "./nodes.js";
import { isActive, pairClass, pathLabel } from "./pairs.js";
import { routeTable } from "./routes.js";
import { sortBy, table } from "./table.js";

export const title = "Node";

const MAX_HISTORY_ENTRIES = 10;

const hostPort = (address, port) => (address.includes(":") ? `[${address}]:${port}` : `${address}:${port}`);

const details = (node) => properties("Details", [
  ["ID", copyable(node.id)],
  ["Role", describeRole(node)],
  ["Tags", node.tags.length > 0 ? tagList(node.tags) : "None"],
  ["Joined", relativeTime(node.joined)],
  ["Join token", node.token && link(node.token, "audit", { text: node.token })],
  ["Expires", node.device?.expires && relativeTime(node.device.expires)],
  ["Last seen", node.lastSeen && relativeTime(node.lastSeen)],
  ["Agent version", node.version && `${node.version}, feature level ${node.maxFeatureLevel}`],
  ["WireGuard", node.backend],
  ["Transfer", (node.device ?? node.traffic) && transfer(node.device ?? node.traffic)],
]);

const addresses = (node, dns) => properties("Addresses", [
  ...node.addresses.map((address) => [address.includes(":") ? "IPv6" : "IPv4", copyable(address)]),
  ["DNS name", dns && copyable(`${node.name}.${dns.domain}`)],
]);

function endpoints({ endpoints: { addresses: hosts, mainPort, reflexive }, device, services, from }) {
  return properties("Endpoints", [
    ["Advertised", hosts.length > 0 ? copyableList(hosts.map((host) => hostPort(host, mainPort))) : "None (outbound only)"],
    ["Outside NAT", reflexive && copyable(reflexive.endpoint)],
    ["NAT mapping", reflexive && (reflexive.endpointIndependent ? "Endpoint-independent" : "Endpoint-dependent")],
    ["Connects from", (device?.endpoint ?? from) && copyable(device?.endpoint ?? from)],
    ["Gateway", device?.gateway && nodeLink(device.gateway)],
    ["REST API", services && copyable(services.api)],
    ["Raft", services && copyable(services.replication)],
  ]);
}

const keys = (node) => properties("Keys", [
  ["Public key", copyable(node.keys.main)],
  ["Spare key", node.keys.spare !== node.keys.main && copyable(node.keys.spare)],
  ["Created", relativeTime(node.keysSince)],
  ["Rotation phase", node.rotation],
]);

function peerTable(pairs) {
  return table(`${count(pairs.length, "peer")} reported by this node. Idle peers are not listed.`, ["Peer", "Path", "Last handshake", "MTU"],
    pairs.sort(byName).map(({ node, name, path, via, transport, handshakeSeconds, mtu }) => {
      const pair = { state: path, via: [via ?? "a removed node"], transport: transport?.toUpperCase() };
      return [nodeLink(name, node), el("span", { class: `status ${pairClass(pair)}` }, pathLabel(pair, String)),
        sortBy(handshakeSeconds, handshakeSeconds === undefined ? "–" : `${formatAge(handshakeSeconds)} ago`), sortBy(mtu, String(mtu ?? "–"))];
    }), "This manager has no reports of active peers. Tunnels connect on demand.");
}

const warnings = (node) => [node.filterError && `No packet filter: ${node.filterError}`, node.reconcileError && `Cannot apply its configuration: ${node.reconcileError}`,
  node.drift && `Configuration drift: ${node.drift}`]
  .map((text) => text && el("p", { class: "notice grave" }, text));

async function findNode(idOrName) {
  try {
    return await get(`/v1/nodes/${encodeURIComponent(idOrName)}?all=true`);
  } catch (error) {
    if (error.status === 404 || error.status === 400) return null;
    throw error;
  }
}

export function mount(container, context) {
  container.classList.add("node-page");
  let idOrName = context.item;
  return {
    async update(cluster) {
      const node = await findNode(idOrName);
      if (node === null) {
        render(container, el("p", { class: "card empty" }, `There is no node “${idOrName}”.`));
        return;
      }
      // From now on, follow this node if it is renamed.
      idOrName = node.id;
      const exists = node.status !== "removed";
      const hasAgent = exists && !node.device;
      const [history, dns, pairs] = await Promise.all([
        search({ subject: node.id, limit: MAX_HISTORY_ENTRIES }), isActive(node) ? get("/v1/dns?custom-only=true") : null, hasAgent ? list(`/v1/nodes/${node.id}/tunnels`) : []]);
      context.setTitle(node.name, status(node.status), " ", node.cause, " · changed ", relativeTime(node.statusSince),
        ...(node.statusUntil ? [" · ends ", relativeTime(node.statusUntil)] : []));
      render(context.toolbar, exists && actionButtons(node, context));
      render(container,
        ...warnings(node),
        el("div", { class: "columns" }, details(node), el("div", { class: "stack" }, addresses(node, dns), endpoints(node))),
        keys(node),
        ...(hasAgent ? [el("h2", {}, "Routes"), routeTable([node], cluster, context), el("h2", {}, "Peers"), peerTable(pairs)] : []),
        el("div", { class: "bar" }, el("h2", {}, "History"), link("View in audit log", "audit", { subject: node.id })),
        auditTable(`Latest ${history.items.length} of ${count(history.total, "entry", "entries")}`, history.items, "The audit log has no entries for this node."));
    },
  };
}
