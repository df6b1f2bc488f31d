import { byName, list } from "./api.js";
import { copyable } from "./clipboard.js";
import { button, el, nodeLink, render, status, summaryCards } from "./dom.js";
import { table } from "./table.js";
import * as mesh from "./mesh.js";
import { addNode } from "./tokens.js";
import * as issues from "./issues.js";

export const title = "Overview";
export const description = "The health of the cluster and its tunnels.";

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
      const nodes = await list("/v1/nodes");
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
        cluster.managers.length < 3 ? el("p", { class: "card soft" }, "Run at least three managers to tolerate the failure of one.") : null);
      await graph.draw(nodes);
    },
  };
}
