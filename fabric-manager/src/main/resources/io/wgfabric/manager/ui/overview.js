import { byName, get, list } from "./api.js";
import { actorLabel, search, subjectLabel } from "./audit.js";
import { button, count, el, link, nodeLink, relativeTime, render, status, summaryCards, tagList } from "./dom.js";
import { pendingRoutes } from "./routes.js";
import { table } from "./table.js";
import { addNode } from "./tokens.js";
import * as issues from "./issues.js";

export const title = "Overview";
export const description = "What needs attention, and what has changed.";

const MAX_LISTED_RULES = 5;
const MAX_LISTED_SERVICES = 5;
const MAX_LISTED_CHANGES = 10;
const MAX_SEARCHED_ENTRIES = 100;

/** The actions that are audited although they change nothing in the network. */
const ROUTINE_ACTIONS = ["open-session", "sign-in-user", "enroll-node", "download-backup", "record-rejection"];

function policySummary(policy) {
  if (!policy) {
    return el("p", { class: "card" }, "Every node can reach every other node. ", link("Set an access policy", "access"), " to restrict that.");
  }
  const rules = policy.rules.slice(0, MAX_LISTED_RULES);
  return table(`Allowed traffic: ${rules.length} of ${count(policy.rules.length, "rule")}`, ["From", "To", "Ports"],
    rules.map((rule) => [tagList(rule.from), tagList(rule.to), rule.ports?.join(", ") ?? "All"]), "The access policy has no rules, so it denies all traffic.", { sortable: false });
}

/** Lists the services with the fewest replicas first. */
function serviceSummary(services) {
  const listed = [...services].sort((a, b) => a.replicas.length - b.replicas.length).slice(0, MAX_LISTED_SERVICES);
  return services.length > 0 && table(`${listed.length} of ${count(services.length, "service")}`, ["Service", "Healthy replicas"],
    listed.map(({ name, replicas }) => [link(name, "nodes", { service: name }), replicas.length > 0 ? String(replicas.length) : el("span", { class: "status offline" }, "none")]), "", { sortable: false });
}

function recentChanges(entries) {
  const changes = entries.filter((entry) => !ROUTINE_ACTIONS.includes(entry.action)).slice(0, MAX_LISTED_CHANGES);
  return el("section", { class: "card changes" }, el("div", { class: "bar" }, el("h2", {}, "Recent changes"), link("View all changes", "audit")),
    changes.length === 0 ? el("p", { class: "soft" }, "The latest entries of the audit log are not changes.") : el("ul", {}, ...changes.map((entry) =>
      el("li", {}, el("p", {}, el("strong", {}, entry.action), " ", subjectLabel(entry), el("span", { class: "soft" }, " by ", actorLabel(entry)), entry.detail && el("small", {}, entry.detail)),
        relativeTime(entry.time)))));
}

export function mount(container, context) {
  if (context.canWrite) {
    context.toolbar.append(
      button("Add node", "machine", () => addNode(context), "main"),
      button("Add device", "device", () => location.assign("#devices")));
  }
  return {
    async update(cluster) {
      const [nodes, { policy }, services, audit] = await Promise.all([
        list("/v1/nodes"), get("/v1/policy"), list("/v1/services"), search({ nodes: false, rejected: false, limit: MAX_SEARCHED_ENTRIES })]);
      const agentNodes = nodes.filter((node) => !node.device);
      const tenants = new Set(nodes.map((node) => node.tenant).filter(Boolean));
      render(container,
        issues.panel(cluster, nodes, context),
        pendingRoutes(nodes, cluster, context),
        summaryCards([
          ["Nodes online", `${agentNodes.filter((node) => node.status === "online").length} of ${agentNodes.length}`],
          ["Devices", String(nodes.length - agentNodes.length)],
          ["Services", String(services.length)],
          ...(tenants.size > 0 ? [["Tenants with nodes", String(tenants.size)]] : []),
        ]),
        el("div", { class: "overview" }, recentChanges(audit.items), el("div", { class: "stack" },
          table("Managers", ["Name", "Role"], [...cluster.managers].sort(byName).map((manager) => [nodeLink(manager.name, manager.id), status(manager.role)]), "No managers.", { sortable: false }),
          cluster.managers.length === 1 && el("p", { class: "card soft" }, "Run at least three managers to tolerate the failure of one."),
          serviceSummary(services),
          policySummary(policy))));
    },
  };
}
