// The access policy as YAML: its editor and its version history. The manager parses the YAML.
import { get, mutate } from "./api.js";
import { copy } from "./clipboard.js";
import { confirmDialog, runAction } from "./dialog.js";
import { diff } from "./diff.js";
import { button, count, el, field, relativeTime, render, select } from "./dom.js";
import { deniedFlows } from "./flows.js";
import { table } from "./table.js";

const NO_POLICY = "# No policy: all traffic is allowed.\n";
const EXAMPLE = '# Example\nrules:\n  - {name: web-to-db, from: ["tag:web"], to: ["tag:db"], ports: [tcp/5432]}';
const MIN_EDITOR_LINES = 8;

const isPlainScalar = (text) => /^[a-z][\w./-]*$/.test(text) && !/^(true|false|null|yes|no|on|off|y|n)$/.test(text);

const entry = ([key, value]) => `${flow(key)}: ${flow(value)}`;

/** Formats a string, list or mapping on one line. */
function flow(value) {
  if (typeof value === "string") return isPlainScalar(value) ? value : JSON.stringify(value);
  return Array.isArray(value) ? `[${value.map(flow).join(", ")}]` : `{${Object.entries(value).map(entry).join(", ")}}`;
}

/** Returns a version of the policy as it was written, or else with one line per group, rule and test. */
function toYaml({ policy, text }) {
  if (text || !policy) {
    return text ?? NO_POLICY;
  }
  const section = (name, lines) => (lines.length === 0 ? "" : `${name}:\n${lines.map((line) => `  ${line}\n`).join("")}`);
  const items = (values = []) => values.map((value) => `- ${flow(value)}`);
  return section("groups", Object.entries(policy.groups ?? {}).map(entry))
    + (section("rules", items(policy.rules)) || "rules: []\n")
    + section("tests", items(policy.tests));
}

function describeImpact(impact) {
  const passed = `The policy is valid: ${count(impact.rules, "rule")}, ${count(impact.tests, "test")} passed.`;
  return impact.pairsLosingAccess === undefined
    ? passed
    : `${passed} It would remove access for ${impact.pairsLosingAccess} of ${impact.pairs} node pairs and add access for ${impact.pairsGainingAccess}.`;
}

/** Creates the editor. It follows the active policy until the user changes the text; the draft survives navigation. */
export function policyEditor(context) {
  const { drafts } = context;
  const text = el("textarea", { id: "draft", wrap: "off", spellcheck: "false", autocapitalize: "none", placeholder: EXAMPLE });
  const lineNumbers = el("div", { "aria-hidden": "true" });
  const state = el("span", { class: "soft" });
  const output = el("p", { role: "status" });
  const preview = el("div", { class: "stack" });
  const discard = button("Discard changes", "discard", () => edit(activeText()));
  let active = {};

  const activeText = () => (active.policy ? toYaml(active) : "");

  function draw() {
    const value = drafts.policy?.text ?? activeText();
    if (text.value !== value) {
      text.value = value;
    }
    text.rows = Math.max(MIN_EDITOR_LINES, value.split("\n").length);
    lineNumbers.textContent = value.split("\n").map((_, index) => index + 1).join("\n");
    state.textContent = drafts.policy ? "Changes not applied" : active.policy ? `Version ${active.version}` : "No policy";
    discard.hidden = !drafts.policy;
  }

  function edit(value) {
    drafts.policy = value === activeText() ? undefined : { baseVersion: active.version, ...drafts.policy, text: value };
    output.textContent = "";
    render(preview);
    draw();
  }

  /** Displays the result of testing a policy, and returns the flows that it would deny, or false if it is invalid. */
  async function test(yaml) {
    const impact = await mutate("POST", "/v1/policy/test", yaml).catch((error) => ({ failures: [error.message] }));
    const valid = impact.failures.length === 0;
    const denied = valid && await mutate("POST", "/v1/policy/preview", { text: yaml }).catch((error) => ({ error }));
    if (yaml !== text.value) {
      return false;
    }
    render(preview, ...(denied ? deniedFlows(denied) : []));
    const warnings = [
      ...(impact.existingFailures ?? []).map((failure) => ` As before this change, ${failure}.`),
      ...(impact.unmatchedSelectors ?? []).map((selector) => ` No node matches ${selector}.`),
    ].join("");
    output.className = `notice ${!valid ? "grave" : warnings ? "mild" : "good"}`;
    output.textContent = valid ? describeImpact(impact) + warnings : `Rejected: ${impact.failures.join("; ")}`;
    return denied;
  }

  async function apply() {
    const yaml = text.value;
    const { baseVersion } = drafts.policy ?? { baseVersion: active.version };
    const denied = await test(yaml);
    const latest = denied && await runAction(() => get("/v1/policy"), "");
    const confirmed = latest && await confirmDialog("Apply this policy?", output.textContent, "Apply", [
      latest.version !== baseVersion && el("p", { class: "notice mild" }, `${latest.by} applied version ${latest.version} while you were editing. Your policy replaces it.`),
      diff(toYaml(latest), yaml), ...deniedFlows(denied)]);
    if (confirmed && await runAction(() => mutate("PUT", "/v1/policy", yaml, latest.etag), "Policy applied")) {
      await context.refresh();
      edit(activeText());
    }
  }

  text.addEventListener("input", () => edit(text.value));
  return {
    element: el("section", { class: "card stack" },
      el("div", { class: "bar" }, el("h2", {}, el("label", { for: "draft" }, "Policy (YAML)")), state),
      el("div", { class: "editor mono" }, lineNumbers, text),
      output,
      el("div", { class: "buttons" },
        context.isAdmin && button("Apply", "apply", apply, "main"),
        button("Test", "test", () => test(text.value)),
        button("Copy", "copy", () => copy(text.value)),
        discard),
      preview),
    async load(version) {
      if (!drafts.policy || await confirmDialog("Discard your changes?", "The editor has changes that are not applied.", "Discard")) {
        edit(toYaml(version));
        text.focus();
      }
    },
    update(current) {
      active = current;
      draw();
    },
  };
}

/** Displays the difference between any two versions, initially the last change. The versions are newest first. */
function comparison(versions) {
  // The state before the first version is known only while that version is retained.
  const choices = versions.at(-1).version === 1 ? [...versions, { version: 0 }] : versions;
  const options = choices.map(({ version }, index) => [index, version === 0 ? "No policy" : `Version ${version}`]);
  const [base, target] = [select("base", options, 1), select("target", options, 0)];
  const output = el("div");
  const draw = () => render(output, diff(...[base, target].map(({ value }) => toYaml(choices[value]))));
  const element = el("section", { class: "card stack" }, el("form", {}, field("Compare", base), field("With", target)), output);
  element.addEventListener("change", draw);
  draw();
  return element;
}

export function policyHistory(oldestFirst, editor, context) {
  const versions = [...oldestFirst].reverse();
  return el("div", { class: "stack" },
    versions.length > 0 && comparison(versions),
    table("Recent versions", ["Version", "Applied", "Applied by", "Rules", "Actions"],
      versions.map(({ version, since, by, rules, policy }, index) => [
        `Version ${version}${index === 0 ? " (active)" : ""}`, relativeTime(since), by, policy ? String(rules) : "no policy (allow all)",
        context.isAdmin && policy && index > 0 && button("Open in editor", `open ${version}`, () => editor.load(versions[index]))]),
      "No policy has been applied yet."));
}
