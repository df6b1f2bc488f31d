// Derives the state of each node pair from the reports of its two ends.
import { formatAge } from "./dom.js";

/** Maximum age of a WireGuard session (REJECT_AFTER_TIME). */
export const SESSION_SECONDS = 180;

export const STATES = ["direct", "relayed", "down", "unknown"];

const isActive = (node) => !["pending", "quarantined", "removed"].includes(node.status) && node.backend !== "none";

export const isHubOrManager = (node) => node.hub || node.role === "mgmt";

const hasTunnel = (policy, a, b) =>
  isActive(a) && isActive(b) && (policy.topology === "mesh" || isHubOrManager(a) || isHubOrManager(b));

/** Returns the number of tunnels that a node should have. */
export function expectedTunnels(policy, node, nodes) {
  return nodes.filter((other) => other !== node && hasTunnel(policy, node, other)).length;
}

/** Parses "NODE SECONDS", "NODE -" or "NODE via NODE". */
export function parseReport(text) {
  const [peerId, value, via] = text.split(" ");
  return [peerId, value === "via" ? { via } : { seconds: value === "-" ? null : Number(value) }];
}

/** Returns the reports from the ends that are not offline, or all reports if there are none of those. */
function effectiveReports(a, b, reports) {
  const all = [[a, reports.get(a.id)?.get(b.id)], [b, reports.get(b.id)?.get(a.id)]].filter(([, report]) => report !== undefined);
  const live = all.filter(([node]) => node.status !== "offline");
  return live.length > 0 ? live : all;
}

function merge(a, b, reports) {
  const endReports = effectiveReports(a, b, reports);
  const relays = [...new Set(endReports.map(([, report]) => report.via).filter((via) => via !== undefined))];
  const ages = endReports.map(([, report]) => report.seconds).filter((seconds) => Number.isFinite(seconds));
  const newest = ages.length > 0 ? Math.min(...ages) : null;
  const state = endReports.length === 0 ? "unknown"
    : relays.length > 0 ? "relayed"
      : newest !== null && newest <= SESSION_SECONDS ? "direct" : "down";
  const disagree = relays.length > 0 && endReports.some(([, report]) => report.via === undefined);
  return { a, b, state, relays, newest, disagree };
}

/**
 * Returns every pair that should have a tunnel.
 * @param reports pair reports, keyed by the reporting node's ID and then by its peer's ID
 */
export function allPairs(policy, nodes, reports) {
  return nodes.flatMap((a, index) => nodes.slice(index + 1)
    .filter((b) => hasTunnel(policy, a, b))
    .map((b) => merge(a, b, reports)));
}

/** Returns the pairs that include the given node. */
export function nodePairs(policy, node, nodes, reports) {
  return nodes.filter((other) => other !== node && hasTunnel(policy, node, other)).map((other) => merge(node, other, reports));
}

export const otherEnd = (pair, node) => (pair.a === node ? pair.b : pair.a);

/** Describes a pair's path. nameOf maps a node ID to its name. */
export function pathLabel(pair, nameOf) {
  switch (pair.state) {
    case "direct": return "direct";
    case "relayed": return `relayed via ${pair.relays.map(nameOf).join(" and ")}${pair.disagree ? ", one end reports direct" : ""}`;
    case "down": return pair.newest === null ? "no handshake yet" : "no session";
    default: return "not reported yet";
  }
}

export const handshakeLabel = (pair) => (pair.newest === null ? "–" : `${formatAge(pair.newest)} ago`);

export const describe = (pair, nameOf) =>
  `${pair.a.name} – ${pair.b.name}: ${pathLabel(pair, nameOf)}${pair.newest === null ? "" : `, handshake ${handshakeLabel(pair)}`}`;

/** Returns a pair's CSS classes: its state and, for a direct pair, its handshake age. */
export const pairClass = (pair) =>
  (pair.state === "direct" ? `direct age${Math.min(2, Math.floor(pair.newest / 60))}` : pair.state);

export const countByState = (pairs) => Object.fromEntries(STATES.map((state) => [state, pairs.filter((pair) => pair.state === state).length]));
