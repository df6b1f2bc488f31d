// Flow log view, and the flow tables of other pages. The filters are kept in the URL, so they can be shared.
import { get } from "./api.js";
import { breakable, button, count, el, field, form, input, link, mono, nodeLink, relativeTime, render, select, status, twoLines } from "./dom.js";
import { sortBy, table } from "./table.js";

export const title = "Flows";
export const description = "Who connected to what. Names, owners and tags are those of that time.";

const MAX_LISTED_DROPS = 3;
const MAX_RECENT_FLOWS = 10;
const DAY_MILLIS = 86_400_000;

/** Resolves to { error } if the search fails, which must not hide the rest of a page. */
const search = (filters) => get(`/v1/flows?${new URLSearchParams(filters)}`).catch((error) => ({ error }));

const notice = (tone, ...content) => el("p", { class: `notice ${tone}` }, ...content);

const utc = (timestamp) => timestamp.slice(0, 19).replace("T", " ");

const unbroken = (...content) => el("span", { class: "unbroken" }, ...content);

function party({ address, node, name, owner, tags, unverified }) {
  const details = [address, owner && `user:${owner}`, ...tags.map((tag) => `tag:${tag}`), unverified && "unverified"];
  return node ? twoLines(nodeLink(name ?? node, node), breakable(details.filter(Boolean).join(" · "))) : mono(address);
}

const CELLS = {
  From: (flow) => party(flow.source),
  To: (flow) => party(flow.destination),
  Port: (flow) => mono(flow.port),
  Verdict: (flow) => twoLines(status(flow.allowed ? "allowed" : "denied"), flow.rule && unbroken(`Rule ${flow.rule}`)),
  Connections: (flow) => sortBy(flow.connections, flow.connections === 0 ? "ongoing" : String(flow.connections)),
  "Last seen (UTC)": (flow) => unbroken(utc(flow.lastSeen), flow.firstSeen !== flow.lastSeen && el("small", {}, `First: ${utc(flow.firstSeen)}`)),
  "Reported by": (flow) => el("span", {}, ...flow.reporters.flatMap(({ name }, index) => [index > 0 && ", ", unbroken(name)])),
};

function flowTable(caption, { records, truncated }, emptyText, columns = Object.keys(CELLS)) {
  return table(caption, columns, records.map((flow) => columns.map((column) => CELLS[column](flow))),
    truncated ? "The search reached its time limit without a match." : emptyText, { sortable: !truncated });
}

/** Returns each reason why a connection may be missing from a result, and the period that the history covers. */
function coverage({ dropped, drops, history: { enabled, since, problem } }) {
  const largest = drops.slice(0, MAX_LISTED_DROPS).map(({ connections, source, reporter }) => `${connections} reported by ${reporter}${source ? ` as coming from ${source}` : ""}`);
  return [
    problem && notice("grave", problem),
    dropped > 0 && notice("mild", `The history lacks ${count(dropped, "connection")} of this period, including ${largest.join(", ")}.`),
    !enabled && el("p", { class: "card empty" }, "Flow logs are off, so connections are not recorded. An admin can turn them on in the ", link("mesh settings", "settings"), "."),
    since ? el("p", { class: "soft" }, `The flow history starts at ${utc(since)} UTC (`, relativeTime(since), "). Searched ", relativeTime(new Date().toISOString()), ".")
      : enabled && el("p", { class: "soft" }, "The flow history is empty. Nodes report a connection after about 10 seconds; search again then.")];
}

const isUnused = ({ history }) => !history.enabled && !history.since;

/** Displays the response of POST /v1/policy/preview. */
export function deniedFlows(result) {
  if (result.error) {
    return [notice("mild", `Cannot compare the policy with the recorded flows: ${result.error.message}`)];
  }
  const { records, truncated, history } = result;
  return [
    records.length > 0 && notice("mild", `The policy would deny ${count(records.length, "recorded flow")}.`),
    truncated && notice("mild", "The search reached its limit, so the policy may deny flows that are not listed."),
    history.since && flowTable("Recorded flows that no rule allows", result, "The policy would deny none of the recorded flows.", ["From", "To", "Port", "Connections", "Last seen (UTC)"]),
    ...coverage(result)];
}

async function nodeFlows(node) {
  const since = new Date(Date.now() - DAY_MILLIS).toISOString();
  const [inbound, outbound] = await Promise.all(["to", "from"].map((side) => search({ [side]: node.id, since, limit: MAX_RECENT_FLOWS })));
  const error = inbound.error ?? outbound.error;
  if (error || isUnused(inbound)) {
    return [el("h2", {}, "Flows"), ...(error ? [notice("mild", error.message)] : coverage(inbound))];
  }
  const section = (side, result) => [
    el("div", { class: "bar" }, el("h2", {}, `Flows ${side} this node`), link(`View all flows ${side} ${node.name}`, "flows", { [side]: node.id })),
    flowTable(`Latest flows ${side} this node in the past 24 hours`, result, "None recorded in the past 24 hours.")];
  return [...section("to", inbound), ...section("from", outbound), ...coverage(inbound)];
}

/** Creates the section of a node's page with its latest flows. It loads once, because a search scans the history. */
export function recentFlows(node) {
  const section = el("div", { class: "stack", "aria-busy": "true" });
  nodeFlows(node).then((content) => {
    render(section, ...content);
    section.removeAttribute("aria-busy");
  });
  return section;
}

export function mount(container, context) {
  const text = (name, placeholder) => input(name, { type: "search", placeholder, value: context.params.get(name) });
  const time = (name) => input(name, { type: "datetime-local", max: "9999-12-31T23:59", value: context.params.get(name) });
  const filterForm = form("Search", [
    field("From", text("from", "Name or user:alice")),
    field("To", text("to", "Name or tag:db")),
    field("Port", text("port", "tcp/5432")),
    field("Verdict", select("allowed", [["", "All"], ["true", "Allowed"], ["false", "Denied"]], context.params.get("allowed"))),
    field("Reported by", text("reporter", "Node")),
    field("Since (UTC)", time("since")),
    field("Until (UTC)", time("until"))], submit);
  const results = el("div", { class: "stack" });
  const readFilters = () => [...new FormData(filterForm)].map(([name, value]) => [name, value.trim()]).filter(([, value]) => value !== "");
  let filters = readFilters();

  function submit() {
    filters = readFilters();
    context.setParams(filters);
    draw();
  }

  function clear() {
    for (const control of filterForm.elements) {
      control.value = "";
    }
    submit();
  }

  async function draw() {
    const requested = filters;
    const result = await search(filters.map(([name, value]) => [name, ["since", "until"].includes(name) ? new Date(`${value}Z`).toISOString() : value]));
    if (requested !== filters) {
      return;
    }
    if (result.error) {
      render(results, notice("grave", result.error.message));
      return;
    }
    const caption = `${count(result.records.length, "flow")}${result.truncated ? ". More flows may match; narrow the search." : ""}`;
    render(results, ...coverage(result), !isUnused(result) && flowTable(caption, result, "No flows found."));
  }

  filterForm.className = "card filters";
  filterForm.setAttribute("role", "search");
  context.toolbar.append(button("Clear filters", "clear", clear));
  container.append(filterForm, results);
  // A search scans the history, so only the user repeats it.
  const loaded = draw();
  return { update: () => loaded };
}
