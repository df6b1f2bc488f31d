// Detects cluster health issues, most severe first. An offline device is not an issue, because phones sleep.
import { byName, list } from "./api.js";
import { el, link, nodeLink, relativeTime } from "./dom.js";
import { actionButtons } from "./nodes.js";

const MAX_LISTED_ISSUES = 10;

const ACTIVE_RAFT_ROLES = ["leader", "follower", "learner"];

/** Returns a node's issues, each with "critical", "text", the affected "node" and the suggested "actions". */
function nodeIssues(node, cluster) {
  const issue = (critical, text, ...labels) => [{ critical, node, text, actions: labels }];
  const manager = cluster.managers.find((candidate) => candidate.id === node.id);
  if (node.status === "quarantined") return issue(false, [`is quarantined: ${node.cause}`], "Release", "Remove");
  if (node.status === "pending") return issue(false, ["is awaiting approval"], "Approve", "Remove");
  if (manager && !ACTIVE_RAFT_ROLES.includes(manager.role)) {
    return issue(true, ["is a manager that is not participating in Raft. Start it, or remove it if its disk is lost."], "Remove");
  }
  if (node.device) return [];
  if (node.filterError) return issue(true, [`has no packet filter: ${node.filterError}`], "Quarantine");
  if (node.cause?.startsWith("cannot pass traffic")) return issue(true, [node.cause]);
  if (node.status === "offline") return issue(true, ["went offline ", relativeTime(node.statusSince), ". Check its agent, or remove the node if it no longer exists."], "Remove");
  if (node.status === "suspect") return issue(false, ["is missing heartbeats"]);
  if (node.reconcileError) return issue(true, [`cannot apply its configuration: ${node.reconcileError}`]);
  if (node.drift) return issue(true, [`has configuration drift: ${node.drift}`], "Quarantine");
  return [];
}

function findIssues(cluster, nodes) {
  const priority = (issue) => 2 * issue.critical + (issue.node.role === "mgmt");
  const issues = [...nodes].sort(byName).flatMap((node) => nodeIssues(node, cluster)).sort((a, b) => priority(b) - priority(a));
  return cluster.stale || !cluster.leader
    ? [{ critical: true, text: ["The managers have lost quorum. Existing tunnels keep working, but no changes can be made. Start the managers listed below."] }, ...issues]
    : issues;
}

const summary = (issues) => `${issues.length} ${issues.length === 1 ? "issue needs" : "issues need"} attention`;

const severityClass = (issues) => (issues.some((issue) => issue.critical) ? "grave" : "mild");

/** Renders the issue badge in the header. Fetches the node list only if the cluster status suggests an issue. */
export async function renderBadge(container, cluster) {
  const allHealthy = cluster.nodes.online === cluster.nodes.total && !cluster.degradedNodes
    && cluster.managers.every((manager) => ACTIVE_RAFT_ROLES.includes(manager.role));
  const issues = findIssues(cluster, allHealthy ? [] : await list("/v1/nodes"));
  container.replaceChildren(issues.length === 0 ? "" : el("a", { class: `badge ${severityClass(issues)}`, href: "#overview" }, summary(issues)));
}

export function panel(cluster, nodes, context) {
  const issues = findIssues(cluster, nodes);
  if (issues.length === 0) {
    return el("p", { class: "notice good" }, "All nodes are healthy");
  }
  return el("section", { class: `issues ${severityClass(issues)}` },
    el("h2", {}, summary(issues)),
    el("ul", {}, ...issues.slice(0, MAX_LISTED_ISSUES).map((issue) =>
      el("li", { class: issue.critical ? "grave" : "mild" },
        el("p", {}, issue.node && nodeLink(issue.node.name, issue.node.id), " ", ...issue.text),
        issue.node && actionButtons(issue.node, context, { labels: issue.actions })))),
    issues.length > MAX_LISTED_ISSUES && el("p", {}, link(`and ${issues.length - MAX_LISTED_ISSUES} more`, "nodes")));
}
