// Derives the state of each node pair from the reports of its two ends.
import { formatAge } from "./dom.js";

/** The states, from best to worst. */
export const STATES = ["idle", "direct", "hub", "relayed", "unreachable"];

export const isActive = (node) => !["pending", "quarantined", "expired", "removed"].includes(node.status);

const runsWireGuard = (node) => isActive(node) && node.backend !== "none";

export const isHub = (node) => node.hub && node.backend !== "none";

export const isHubOrManager = (node) => node.hub || node.role === "mgmt";

const hasTunnel = (policy, a, b) =>
  runsWireGuard(a) && runsWireGuard(b) && (policy.topology === "mesh" || isHubOrManager(a) || isHubOrManager(b));

/** Parses "NODE SECONDS", "NODE udp RELAY", "NODE tls RELAY", "NODE via HUB" or "NODE -". Skips NAME=VALUE fields. */
export function parseReport(text) {
  const [peerId, value, via] = text.split(" ").filter((field) => !field.includes("="));
  if (via !== undefined) {
    return [peerId, value === "via" ? { path: "hub", via } : { path: "relayed", via, transport: value }];
  }
  return [peerId, value === "-" ? { path: "unreachable" } : { path: "direct", handshakeSeconds: Number(value) }];
}

/** Takes the worse report of the ends that are not offline. A direct tunnel can outlive the agent at its other end. */
function merge(a, b, reports) {
  const liveEnds = [[a, b], [b, a]].filter(([node]) => node.status !== "offline");
  const all = liveEnds.map(([node, peer]) => reports.get(node.id)?.get(peer.id)).filter((report) => report !== undefined);
  const worst = STATES[Math.max(0, ...all.map((report) => STATES.indexOf(report.path)))];
  const state = liveEnds.length < 2 && worst !== "direct" ? "unreachable" : worst;
  const matching = all.filter((report) => report.path === state);
  return {
    a, b, state,
    via: [...new Set(matching.map((report) => report.via).filter((via) => via !== undefined))],
    transport: matching.some((report) => report.transport === "tls") ? "TLS" : "UDP",
    newest: state === "direct" ? Math.min(...matching.map((report) => report.handshakeSeconds)) : null,
  };
}

/**
 * Returns every pair that should have a tunnel.
 * @param reports pair reports, keyed by the reporting node's ID and then by its peer's ID
 * @param hidden for each node's ID, the set of node IDs that the access policy hides from it
 */
export function allPairs(policy, nodes, reports, hidden) {
  return nodes.flatMap((a, index) => nodes.slice(index + 1)
    .filter((b) => hasTunnel(policy, a, b) && !hidden.get(a.id)?.has(b.id))
    .map((b) => merge(a, b, reports)));
}

/** Returns the pairs that a node reports. Its other pairs are either idle or hidden by the access policy. */
export function nodePairs(policy, node, nodes, reports) {
  return nodes.filter((other) => reports.get(node.id)?.has(other.id) && hasTunnel(policy, node, other)).map((other) => merge(node, other, reports));
}

export const otherEnd = (pair, node) => (pair.a === node ? pair.b : pair.a);

/** Describes a pair's path. nameOf maps a node ID to its name. */
export function pathLabel(pair, nameOf) {
  const via = pair.via.map(nameOf).join(" and ");
  switch (pair.state) {
    case "relayed": return `relayed via ${via} (${pair.transport})`;
    case "hub": return `through hub ${via}`;
    default: return pair.state;
  }
}

export const handshakeLabel = (pair) => (pair.newest === null ? "–" : `${formatAge(pair.newest)} ago`);

export const describe = (pair, nameOf) =>
  `${pair.a.name} – ${pair.b.name}: ${pathLabel(pair, nameOf)}${pair.newest === null ? "" : `, handshake ${handshakeLabel(pair)}`}`;

/** Returns a pair's CSS class. The class "hub" marks nodes. */
export const pairClass = (pair) => (pair.state === "hub" ? "via-hub" : pair.state);

export const countByState = (pairs) => Object.fromEntries(STATES.map((state) => [state, pairs.filter((pair) => pair.state === state).length]));
