import { get, mutate } from "./api.js";
import { confirmDialog, runAction } from "./dialog.js";
import { button, el, field, mono, relativeTime, render, table } from "./dom.js";

export const title = "Access policy";

const monoList = (values) => mono(values.join(", "));

const ports = (values) => (values ? monoList(values) : "all");

/** Returns a heading and a table, or nothing if there are no rows. */
const tableSection = (heading, caption, columns, rows) =>
  rows.length === 0 ? [] : [el("h2", {}, heading), table(caption, columns, rows)];

function describeTestResult(result) {
  if (result.failures.length > 0) {
    return `Rejected: ${result.failures.join("; ")}`;
  }
  const passed = `Policy is valid (tests passed: ${result.tests})`;
  return result.pairs === undefined
    ? `${passed}.`
    : `${passed}. It would remove access for ${result.closed} of ${result.pairs} node pairs and add access for ${result.opened}.`;
}

function accessCheckForm() {
  const output = el("p", { role: "status", class: "said" });
  const form = el("form", {},
    field("From", el("input", { id: "from", name: "from", required: true, class: "mono", placeholder: "web-1" })),
    field("To", el("input", { id: "to", name: "to", required: true, class: "mono", placeholder: "db-1" })),
    field("Port", el("input", { id: "port", name: "port", required: true, class: "mono", placeholder: "tcp/5432" })),
    el("button", { type: "submit", class: "main" }, "Check access"));
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    try {
      const result = await get(`/v1/policy/explain?${new URLSearchParams(new FormData(form))}`);
      output.textContent = `${result.open ? "Yes" : "No"}: ${result.why}`;
    } catch (error) {
      output.textContent = error.message;
    }
  });
  return el("section", { class: "card" }, form, output);
}

async function applyPolicy(text, context) {
  const result = await runAction(() => mutate("POST", "/v1/policy/test", text), "Policy tested");
  if (result && await confirmDialog("Apply this policy?", describeTestResult(result), "Apply", [], true)) {
    await runAction(() => mutate("PUT", "/v1/policy", text), "Policy applied");
    context.refresh();
  }
}

function policyEditor(context) {
  const output = el("p", { role: "status", class: "said" });
  const text = el("textarea", { id: "draft", name: "draft", required: true, class: "mono", rows: "8", cols: "80", spellcheck: "false" });
  const form = el("form", {}, field("Policy (JSON)", text),
    el("button", { type: "submit", class: "main" }, "Test"),
    context.isAdmin && button("Apply", "set", () => applyPolicy(text.value, context)));
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    output.textContent = "";
    const result = await runAction(() => mutate("POST", "/v1/policy/test", text.value), "Policy tested. No changes were applied.");
    if (result) {
      output.textContent = describeTestResult(result);
    }
  });
  return { text, section: el("section", { class: "card" }, form, output) };
}

export function mount(container, context) {
  const policy = el("div", {});
  const versions = el("div", {});
  const editor = policyEditor(context);
  let lastFingerprint = "";
  container.append(accessCheckForm(), policy, el("h2", {}, "Edit policy"), editor.section, el("h2", {}, "Versions"), versions);
  return {
    async update(cluster) {
      const [current, history] = await Promise.all([get("/v1/policy"), get("/v1/policy/versions")]);
      const fingerprint = JSON.stringify([current, history, cluster.policy]);
      if (fingerprint === lastFingerprint) {
        return;
      }
      lastFingerprint = fingerprint;
      const { groups = {}, rules = [], tests = [] } = current.policy ?? {};
      if (editor.text.value === "" && current.policy) {
        editor.text.value = JSON.stringify(current.policy, null, 2);
      }
      render(policy,
        ...tableSection("Unfiltered nodes", "These nodes cannot enforce the policy. Current agents keep their tunnel down; older ones accept all traffic", ["Node", "Reason"],
          current.unfiltered.map((node) => [node.name, node.why])),
        el("h2", {}, "Rules"),
        table("Traffic that no rule allows is denied", ["No.", "From", "To", "Ports"],
          rules.map((rule, index) => [String(index + 1), monoList(rule.from), monoList(rule.to), ports(rule.ports)]),
          current.policy ? "No rules: all traffic is denied." : "No access policy: all traffic between nodes is allowed."),
        ...tableSection("Groups", "Named sets of selectors", ["Name", "Members"], Object.entries(groups).map(([name, members]) => [name, monoList(members)])),
        ...tableSection("Tests", cluster.policy?.failedTests.join("; ") || "All tests pass", ["From", "To", "Allow", "Deny"],
          tests.map((test) => [mono(test.from), mono(test.to), monoList(test.allow ?? []), monoList(test.deny ?? [])])));
      render(versions, table("Policy history, oldest first", ["Version", "Applied", "Applied by", "Rules"],
        history.versions.map((version) => [String(version.version), relativeTime(version.since), version.by,
          version.rules === undefined ? "no policy (allow all)" : String(version.rules)]),
        "No policy has been applied yet."));
    },
  };
}
