// Lists what needs attention, most severe first: the issues that the manager reports, and those of each node.
// An offline phone or laptop is not an issue, because they sleep.
import { byName, get } from "./api.js";
import { el, link, nodeLink, relativeTime } from "./dom.js";
import { actionButtons } from "./nodes.js";
import { word } from "./remedies.js";

const MAX_LISTED_ISSUES = 10;

const ACTIVE_RAFT_ROLES = ["leader", "follower", "learner"];

/** Each check sends requests to the identity provider. */
const PROVIDER_CHECK_INTERVAL_MILLIS = 300_000;

let providerCheckedAt = -Infinity;
let providerIssues = [];

/** Starts a check of the identity provider if one is due. It is not awaited, because a failing provider is slow. */
function checkProvider() {
  if (performance.now() - providerCheckedAt >= PROVIDER_CHECK_INTERVAL_MILLIS) {
    providerCheckedAt = performance.now();
    get("/v1/identity-provider/health").then(({ error, warnings }) => {
      providerIssues = error ? [{ check: "sso", critical: true, message: "users cannot sign in", remedy: error }]
        : warnings.map((message) => ({ check: "sso", critical: false, message, remedy: "" }));
    }, (error) => {
      providerIssues = [{ check: "sso", critical: false, message: "the identity provider could not be tested", remedy: error.message }];
    });
  }
}

/** Returns the issues of the whole cluster. They come from the checks that “fabric doctor” runs. */
export async function load(provider) {
  const { issues } = await get("/v1/issues");
  if (provider) {
    checkProvider();
  }
  return [...issues, ...providerIssues];
}

/** For the name of a check: its heading, and the view in which to investigate it. */
const TOPICS = {
  policy: ["Access policy", "access"], users: ["Users", "users"], sso: ["Single sign-on", "operators"], flows: ["Flow logs", "flows"],
  gateway: ["Gateways", "devices"], hub: ["Hubs", "routes"], dns: ["DNS", "dns"],
};

function clusterIssue({ check, critical, message, remedy, remedyData }) {
  const topic = Object.hasOwn(TOPICS, check) ? link(...TOPICS[check]) : el("strong", {}, check[0].toUpperCase() + check.slice(1));
  return { critical, text: [topic, `: ${remedy ? message : word(message, remedyData)}`, remedy && el("small", {}, word(remedy, remedyData))] };
}

const isAsleep = (node) => node.status !== "online" && node.owner?.expires && !node.hub && !node.routes?.length;

/** Returns a node's issues, each with "critical", "text", the affected "node" and the suggested "actions". */
function nodeIssues(node, cluster) {
  const issue = (critical, text, ...labels) => [{ critical, node, text, actions: labels }];
  const manager = cluster.managers.find((candidate) => candidate.id === node.id);
  if (node.status === "quarantined") return issue(false, [`is quarantined: ${node.cause}`], "Release", "Remove");
  if (node.status === "expired") return issue(false, [`has expired: ${node.cause}`], "Remove");
  if (node.status === "pending") return issue(false, ["is awaiting approval"], "Approve", "Remove");
  if (manager && !ACTIVE_RAFT_ROLES.includes(manager.role)) {
    return issue(true, ["is a manager that is not participating in Raft. Start it, or remove it if its disk is lost."], "Remove");
  }
  if (node.device || isAsleep(node)) return [];
  if (node.filterError) return issue(true, [`has no packet filter: ${node.filterError}`], "Quarantine");
  if (node.cause?.startsWith("cannot pass traffic")) return issue(true, [node.cause]);
  if (node.status === "offline") return issue(true, ["went offline ", relativeTime(node.statusSince), ". Check its agent, or remove the node if it no longer exists."], "Remove");
  if (node.status === "suspect") return issue(false, [node.lastSeen ? "is missing heartbeats" : "has not sent a heartbeat yet"]);
  if (node.reconcileError) return issue(true, [`cannot apply its configuration: ${node.reconcileError}`]);
  if (node.drift) return issue(true, [`has configuration drift: ${node.drift}`], "Quarantine");
  return [];
}

const hasLostQuorum = (cluster) => cluster.stale || !cluster.leader;

function findIssues(cluster, nodes) {
  const priority = (issue) => 2 * issue.critical + (issue.node === undefined || issue.node.role === "mgmt");
  const issues = [...cluster.issues.map(clusterIssue), ...[...nodes].sort(byName).flatMap((node) => nodeIssues(node, cluster))].sort((a, b) => priority(b) - priority(a));
  return hasLostQuorum(cluster)
    ? [{ critical: true, text: ["The managers have lost quorum. Existing tunnels keep working, but no changes can be made. Start the managers listed below."] }, ...issues]
    : issues;
}

const summary = (total) => `${total} ${total === 1 ? "issue needs" : "issues need"} attention`;

const severityClass = (critical) => (critical ? "grave" : "mild");

/** Renders the issue badge in the header. It is on every page, so it uses the counts in the status, not the node list. */
export function renderBadge(container, cluster) {
  const { nodes, degradedNodes = 0 } = cluster;
  const unreachable = cluster.managers.filter((manager) => manager.role === "unreachable");
  const total = nodes.total - nodes.online + degradedNodes + cluster.issues.length
    + unreachable.filter((manager) => manager.status === "online").length + Number(hasLostQuorum(cluster));
  const critical = hasLostQuorum(cluster) || nodes.offline + degradedNodes + unreachable.length > 0 || cluster.issues.some((issue) => issue.critical);
  container.replaceChildren(total === 0 ? "" : el("a", { class: `badge ${severityClass(critical)}`, href: "#overview" }, summary(total)));
}

export function panel(cluster, nodes, context) {
  const issues = findIssues(cluster, nodes);
  if (issues.length === 0) {
    return el("p", { class: "notice good" }, "Nothing needs attention");
  }
  // The node list shows the remaining nodes, but no other page shows the issues of the cluster.
  const listed = issues.filter((issue, index) => index < MAX_LISTED_ISSUES || !issue.node);
  return el("section", { class: `issues ${severityClass(issues.some((issue) => issue.critical))}` },
    el("h2", {}, summary(issues.length)),
    el("ul", {}, ...listed.map((issue) =>
      el("li", { class: severityClass(issue.critical) },
        el("p", {}, issue.node && nodeLink(issue.node.name, issue.node.id), " ", ...issue.text),
        issue.node && !hasLostQuorum(cluster) && actionButtons(issue.node, context, { labels: issue.actions })))),
    issues.length > listed.length && el("p", {}, link(`and ${issues.length - listed.length} more`, "nodes")));
}
