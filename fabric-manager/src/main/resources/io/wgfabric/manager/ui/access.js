// Access policy view.
import { get } from "./api.js";
import { el, field, form, input, nodeLink, render } from "./dom.js";
import { policyEditor, policyHistory } from "./policy.js";
import { table } from "./table.js";

export const title = "Access policy";
export const description = "With a policy, traffic that no rule allows is denied. Without one, all traffic between nodes is allowed.";

function accessCheck() {
  const output = el("p", { role: "status" });
  const fields = [["From", "web-1 or user:alice"], ["To", "db-1 or service:orders"], ["Port", "tcp/5432"]]
    .map(([label, placeholder]) => field(label, input(label.toLowerCase(), { required: true, class: "mono", placeholder })));
  return el("section", { class: "card stack" }, el("h2", {}, "Check the active policy"), form("Check access", fields, async (values) => {
    try {
      const result = await get(`/v1/policy/explain?${new URLSearchParams(values)}`);
      output.className = `notice ${result.allowed ? "good" : "mild"}`;
      output.textContent = `${result.allowed ? "Yes" : "No"}: ${result.reason}`;
    } catch (error) {
      output.className = "notice grave";
      output.textContent = error.message;
    }
  }), output);
}

export function mount(container, context) {
  const problems = el("div", { class: "stack" });
  const history = el("div");
  const editor = policyEditor(context);
  let lastFingerprint = "";
  container.append(problems, editor.element, accessCheck(), el("h2", {}, "Versions"), history);
  return {
    async update(cluster) {
      const [current, { versions }] = await Promise.all([get("/v1/policy"), get("/v1/policy/versions")]);
      editor.update(current);
      render(problems,
        ...(cluster.policy?.failedTests ?? []).map((failure) => el("p", { class: "notice grave" }, `In the active policy, ${failure}`)),
        current.unfiltered.length > 0 && table("These nodes cannot enforce the policy, so they keep their tunnel down",
          ["Node", "Reason"], current.unfiltered.map((node) => [nodeLink(node.name), node.reason])));
      const fingerprint = JSON.stringify(versions);
      if (fingerprint !== lastFingerprint) {
        lastFingerprint = fingerprint;
        render(history, policyHistory(versions, editor, context));
      }
    },
  };
}
