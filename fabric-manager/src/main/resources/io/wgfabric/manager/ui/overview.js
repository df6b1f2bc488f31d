import { byName, get, list } from "./api.js";
import { copyable } from "./clipboard.js";
import { button, count, el, link, nodeLink, render, status, summaryCards, tagList } from "./dom.js";
import { table } from "./table.js";
import * as mesh from "./mesh.js";
import { addNode } from "./tokens.js";
import * as issues from "./issues.js";

export const title = "Overview";
export const description = "The health of the cluster and its tunnels.";

const MAX_LISTED_RULES = 5;

function policySummary(policy) {
  if (!policy) {
    return el("p", { class: "card" }, "Every node can reach every other node. ", link("Set an access policy", "access"), " to restrict that.");
  }
  const rules = policy.rules.slice(0, MAX_LISTED_RULES);
  return table(`Allowed traffic: ${rules.length} of ${count(policy.rules.length, "rule")}`, ["From", "To", "Ports"],
    rules.map((rule) => [tagList(rule.from), tagList(rule.to), rule.ports?.join(", ") ?? "All"]), "The access policy has no rules, so it denies all traffic.", { sortable: false });
}

export function mount(container, context) {
  const issuesPanel = el("div", {});
  const graphPanel = el("div", {});
  const sidePanel = el("div", { class: "stack" });
  container.append(issuesPanel, el("div", { class: "overview" }, graphPanel, sidePanel));
  const graph = mesh.mount(graphPanel, { graphOnly: true });
  if (context.canWrite) {
    context.toolbar.append(
      button("Add node", "machine", () => addNode(context), "main"),
      button("Add device", "device", () => location.assign("#devices")));
  }
  return {
    async update(cluster) {
      const [nodes, { policy }] = await Promise.all([list("/v1/nodes"), get("/v1/policy")]);
      const agentNodes = nodes.filter((node) => !node.device);
      render(issuesPanel, issues.panel(cluster, nodes, context));
      render(sidePanel,
        summaryCards([
          ["Nodes online", `${agentNodes.filter((node) => node.status === "online").length} of ${agentNodes.length}`],
          ["Devices", String(nodes.length - agentNodes.length)],
        ]),
        table("Managers", ["Name", "Role", "Address"],
          [...cluster.managers].sort(byName).map((manager) => [nodeLink(manager.name, manager.id), status(manager.role), copyable(manager.api)]),
          "No managers."),
        cluster.managers.length < 3 ? el("p", { class: "card soft" }, "Run at least three managers to tolerate the failure of one.") : null,
        policySummary(policy));
      await graph.draw(nodes);
    },
  };
}
