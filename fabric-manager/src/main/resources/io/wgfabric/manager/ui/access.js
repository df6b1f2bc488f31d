import { change, get } from "./api.js";
import { ask, attempt } from "./dialog.js";
import { button, el, field, moment, mono, show, table } from "./dom.js";

export const title = "Access";

const list = (values) => mono(values.join(", "));

const ports = (values) => (values ? list(values) : "all");

/** Makes a table under a heading, if there is anything in it. */
const part = (heading, caption, columns, rows) =>
  rows.length === 0 ? [] : [el("h2", {}, heading), table(caption, columns, rows)];

function effect(found) {
  if (found.failures.length > 0) {
    return `Refused: ${found.failures.join("; ")}`;
  }
  const passed = `It passes its ${found.tests} tests`;
  return found.pairs === undefined
    ? `${passed}.`
    : `${passed}. It would close something between ${found.closed} of ${found.pairs} pairs of nodes, and open something between ${found.opened}.`;
}

function question() {
  const answer = el("p", { role: "status", class: "said" });
  const form = el("form", {},
    field("From", el("input", { id: "from", name: "from", required: true, class: "mono", placeholder: "web-1" })),
    field("To", el("input", { id: "to", name: "to", required: true, class: "mono", placeholder: "db-1" })),
    field("Port", el("input", { id: "port", name: "port", required: true, class: "mono", placeholder: "tcp/5432" })),
    el("button", { type: "submit", class: "main" }, "May it?"));
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    try {
      const found = await get(`/v1/policy/explain?${new URLSearchParams(new FormData(form))}`);
      answer.textContent = `${found.open ? "Yes" : "No"}: ${found.why}`;
    } catch (refusal) {
      answer.textContent = refusal.message;
    }
  });
  return el("section", { class: "card" }, form, answer);
}

async function enforce(text, context) {
  const found = await attempt(() => change("POST", "/v1/policy/test", JSON.parse(text)), "Tested");
  if (found && await ask("Set this policy?", effect(found), "Set", [], true)) {
    await attempt(() => change("PUT", "/v1/policy", JSON.parse(text)), "The policy is in force");
    context.refresh();
  }
}

function draft(context) {
  const answer = el("p", { role: "status", class: "said" });
  const text = el("textarea", { id: "draft", name: "draft", required: true, class: "mono", rows: "8", cols: "80", spellcheck: "false" });
  const form = el("form", {}, field("A policy in JSON", text),
    el("button", { type: "submit", class: "main" }, "Test"),
    context.isAdmin && button("Set", "set", () => enforce(text.value, context)));
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    answer.textContent = "";
    const found = await attempt(() => change("POST", "/v1/policy/test", JSON.parse(text.value)), "Tested; nothing has changed");
    if (found) {
      answer.textContent = effect(found);
    }
  });
  return { text, section: el("section", { class: "card" }, form, answer) };
}

export function open(place, context) {
  const policy = el("div", {});
  const versions = el("div", {});
  const next = draft(context);
  let shown = "";
  place.append(question(), policy, el("h2", {}, "Try another policy"), next.section, el("h2", {}, "Versions"), versions);
  return {
    async update() {
      const [now, all] = await Promise.all([get("/v1/policy"), get("/v1/policy/versions")]);
      const mark = JSON.stringify([now, all]);
      if (mark === shown) {
        return;
      }
      shown = mark;
      const { groups = {}, rules = [], tests = [] } = now.policy ?? {};
      if (next.text.value === "" && now.policy) {
        next.text.value = JSON.stringify(now.policy, null, 2);
      }
      show(policy,
        ...part("Nodes that let in everything", "They do not keep to the policy", ["Node", "Why"],
          now.unfiltered.map((node) => [node.name, node.why])),
        el("h2", {}, "Rules"),
        table("What no rule opens is closed", ["No.", "From", "To", "Ports"],
          rules.map((rule, place) => [String(place + 1), list(rule.from), list(rule.to), ports(rule.ports)]),
          now.policy ? "No rule: everything is closed." : "There is no access policy: every node reaches every other."),
        ...part("Groups", "Names for several", ["Name", "Who"], Object.entries(groups).map(([name, who]) => [name, list(who)])),
        ...part("Tests", "It passes all of them", ["From", "To", "Open", "Closed"],
          tests.map((test) => [mono(test.from), mono(test.to), list(test.allow ?? []), list(test.deny ?? [])])));
      show(versions, table("The newest last", ["Version", "Since", "By", "Rules"],
        all.versions.map((version) => [String(version.version), moment(version.since), version.by,
          version.rules === undefined ? "none: all open" : String(version.rules)]),
        "There never was one."));
    },
  };
}
