// Detects cluster health issues, most severe first. An offline phone or laptop is not an issue, because they sleep.
import { byName } from "./api.js";
import { el, link, nodeLink, relativeTime } from "./dom.js";
import { actionButtons } from "./nodes.js";

const MAX_LISTED_ISSUES = 10;

const ACTIVE_RAFT_ROLES = ["leader", "follower", "learner"];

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
  if (node.status === "suspect") return issue(false, ["is missing heartbeats"]);
  if (node.reconcileError) return issue(true, [`cannot apply its configuration: ${node.reconcileError}`]);
  if (node.drift) return issue(true, [`has configuration drift: ${node.drift}`], "Quarantine");
  return [];
}

const hasLostQuorum = (cluster) => cluster.stale || !cluster.leader;

function findIssues(cluster, nodes) {
  const priority = (issue) => 2 * issue.critical + (issue.node.role === "mgmt");
  const issues = [...nodes].sort(byName).flatMap((node) => nodeIssues(node, cluster)).sort((a, b) => priority(b) - priority(a));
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
  const total = nodes.total - nodes.online + degradedNodes
    + unreachable.filter((manager) => manager.status === "online").length + Number(hasLostQuorum(cluster));
  const critical = hasLostQuorum(cluster) || nodes.offline + degradedNodes + unreachable.length > 0;
  container.replaceChildren(total === 0 ? "" : el("a", { class: `badge ${severityClass(critical)}`, href: "#overview" }, summary(total)));
}

export function panel(cluster, nodes, context) {
  const issues = findIssues(cluster, nodes);
  if (issues.length === 0) {
    return el("p", { class: "notice good" }, "All nodes are healthy");
  }
  return el("section", { class: `issues ${severityClass(issues.some((issue) => issue.critical))}` },
    el("h2", {}, summary(issues.length)),
    el("ul", {}, ...issues.slice(0, MAX_LISTED_ISSUES).map((issue) =>
      el("li", { class: severityClass(issue.critical) },
        el("p", {}, issue.node && nodeLink(issue.node.name, issue.node.id), " ", ...issue.text),
        issue.node && actionButtons(issue.node, context, { labels: issue.actions })))),
    issues.length > MAX_LISTED_ISSUES && el("p", {}, link(`and ${issues.length - MAX_LISTED_ISSUES} more`, "nodes")));
}
