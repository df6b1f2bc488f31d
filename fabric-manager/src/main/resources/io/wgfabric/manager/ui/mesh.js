// Mesh view: the connectivity of each node pair, as reported in heartbeats. It fetches all pairs of a small mesh, and
// only the selected node's pairs of a large one.
import { byName, get, list } from "./api.js";
import { count, el, field, formatAge, nodeLink, render, status } from "./dom.js";
import { matrix } from "./matrix.js";
import { allPairs, countByState, handshakeLabel, isHubOrManager, nodePairs, otherEnd, pairClass, parseReport, pathLabel, STATES } from "./pairs.js";
import { NARROW_WIDTH, ring } from "./ring.js";
import { resetPagination, sortBy, table } from "./table.js";

export const title = "Mesh";
export const description = "The path that traffic takes between each pair of nodes.";

/** Maximum number of nodes whose labels fit around the ring. */
const MAX_RING_NODES = 40;
const MAX_RING_NODES_NARROW = 14;
const MAX_WIDTH = 900;

/** The manager lists hidden nodes only up to this size; see NodeConnectivityResource. */
const MAX_MATRIX_NODES = 150;

/** Maximum number of pairs that are listed while no node is selected. */
const MAX_ROWS = 150;

const LEGEND = [
  ["idle", "idle (connects on demand)"], ["direct", "direct"], ["relayed", "relayed (encrypted end to end)"],
  ["via-hub", "through a hub"], ["unreachable", "unreachable"]];

const legend = () => el("ul", { class: "legend", "aria-label": "Legend" }, ...LEGEND.map(([kind, text]) => el("li", {}, el("span", { class: `swatch ${kind}` }), text)));

async function fetchAllReports() {
  const items = await list("/v1/mesh/tunnels");
  return {
    reports: new Map(items.map((item) => [item.node, new Map(item.tunnels.map(parseReport))])),
    hidden: new Map(items.map((item) => [item.node, new Set(item.hidden)])),
  };
}

async function fetchNodeReports(node) {
  const rows = await list(`/v1/nodes/${encodeURIComponent(node.id)}/tunnels`);
  // This endpoint identifies a relay by its name, which is unique, rather than by its ID.
  return new Map([[node.id, new Map(rows.map((row) => [row.node, row]))]]);
}

/** Orders pairs by state, worst first. */
const bySeverity = (a, b) => STATES.indexOf(b.state) - STATES.indexOf(a.state) || (b.newest ?? 0) - (a.newest ?? 0);

function pairTable(pairs, nameOf, includesIdle) {
  return table(count(pairs.length, "pair") + (includesIdle ? "" : ". Idle pairs are not listed."), ["Pair", "Path", "Last handshake"],
    [...pairs].sort(bySeverity).map((pair) =>
      [`${pair.a.name} – ${pair.b.name}`, el("span", { class: `status ${pairClass(pair)}` }, pathLabel(pair, nameOf)), sortBy(pair.newest, handshakeLabel(pair))]),
    includesIdle ? "No node pairs. A pair needs two active nodes that the access policy connects." : "This manager has no reports of active pairs.");
}

export function mount(container) {
  const topology = el("p", { class: "soft" });
  const select = el("select", { id: "chosen" });
  const graph = el("div", { class: "card picture" });
  const tables = el("div", { class: "stack" });
  let data = null;
  let selectedId = "";
  let optionsFingerprint = "";
  container.append(el("div", { class: "bar" }, field("Show pairs for", select), topology), graph, tables);
  select.addEventListener("change", () => selectNode(data.nodes.find((node) => node.id === select.value) ?? null));
  new ResizeObserver(() => draw()).observe(graph);

  function selectNode(node) {
    selectedId = node === null ? "" : node.id;
    resetPagination();
    draw(true);
    if (data.nodes.length > MAX_MATRIX_NODES) {
      load(data.nodes).then(() => draw(true));
    }
  }

  async function load(prefetchedNodes) {
    const [settings, members] = await Promise.all([get("/v1/mesh"), prefetchedNodes ?? list("/v1/nodes")]);
    const nodes = members.filter((member) => !member.device);
    nodes.sort((a, b) => isHubOrManager(b) - isHubOrManager(a) || byName(a, b));
    const node = nodes.find((candidate) => candidate.id === selectedId);
    const tunnels = nodes.length <= MAX_MATRIX_NODES ? await fetchAllReports() : { reports: node === undefined ? new Map() : await fetchNodeReports(node) };
    data = { settings, nodes, ...tunnels };
  }

  function fillSelect(nodes) {
    const fingerprint = JSON.stringify(nodes.map((node) => [node.id, node.name]));
    if (fingerprint !== optionsFingerprint) {
      optionsFingerprint = fingerprint;
      select.replaceChildren(el("option", { value: "" }, "All nodes"), ...nodes.map((node) => el("option", { value: node.id }, node.name)));
    }
    select.value = selectedId;
  }

  let drawnWidth = 0;

  function draw(force = false) {
    const width = Math.round(Math.min(MAX_WIDTH, graph.clientWidth - 34));
    if (data === null || width <= 0 || (!force && width === drawnWidth)) {
      return;
    }
    drawnWidth = width;
    const { settings, nodes, reports, hidden } = data;
    const selected = nodes.find((node) => node.id === selectedId) ?? null;
    selectedId = selected === null ? "" : selected.id;
    const names = new Map(nodes.map((node) => [node.id, node.name]));
    const nameOf = (id) => names.get(id) ?? id;
    const hasAllPairs = nodes.length <= MAX_MATRIX_NODES;
    const pairs = hasAllPairs ? allPairs(settings, nodes, reports, hidden) : selected === null ? [] : nodePairs(settings, selected, nodes, reports);
    topology.replaceChildren(`Topology: ${settings.topology}. Pre-shared keys: ${settings.presharedKeys ? "on" : "off"}. Hubs: ${[...settings.hubs].sort((a, b) => byName({ name: a }, { name: b })).join(", ") || "none"}.`);
    const props = { nodes, pairs, selected, selectNode, nameOf, width };
    if (nodes.length <= (width < NARROW_WIDTH ? MAX_RING_NODES_NARROW : MAX_RING_NODES)) {
      render(graph, ring(props), legend(),
        el("p", { class: "legend" }, "Filled dots are managers; circled dots are hubs. Select a node to see its pairs. Use the arrow keys to navigate."));
    } else if (hasAllPairs) {
      render(graph, legend(), matrix(props));
    } else {
      render(graph, el("p", {}, `Too many nodes to display (${nodes.length}). Select a node to see its pairs.`));
    }
    fillSelect(nodes);
    const summary = nodes.map((node) => {
      const counts = hasAllPairs ? countByState(pairs.filter((pair) => pair.a === node || pair.b === node)) : null;
      return [() => nodeLink(node.name, node.id), () => status(node.status),
        ...(counts === null ? [String(node.peers ?? 0)] : STATES.map((state) => counts[state]).map(String)),
        ...[node.traffic?.newestHandshakeSeconds, node.traffic?.oldestHandshakeSeconds].map((seconds) => () => sortBy(seconds, formatAge(seconds)))];
    });
    const fitsInTable = pairs.length <= MAX_ROWS && hasAllPairs;
    render(tables,
      selected === null && !fitsInTable ? null : el("section", { class: "stack" }, el("h2", {}, selected === null ? "Node pairs" : `Pairs for ${selected.name}`),
        pairTable(
          (selected === null ? pairs : pairs.filter((pair) => pair.a === selected || pair.b === selected))
            .map((pair) => (selected !== null && pair.b === selected ? { ...pair, a: selected, b: otherEnd(pair, selected) } : pair)), nameOf, hasAllPairs)),
      el("h2", {}, "Nodes"),
      table("Pairs per node, by path",
        ["Name", "Status", ...(hasAllPairs ? ["Idle", "Direct", "Through hub", "Relayed", "Unreachable"] : ["Sessions"]), "Newest handshake", "Oldest handshake"],
        summary, "No nodes yet."));
  }

  return {
    async update() {
      await load();
      draw(true);
    },
  };
}
