// Draws a small mesh as a ring of labeled nodes, with one edge per pair.
import { svg } from "./dom.js";
import { countByState, describe, isHub, isHubOrManager, otherEnd, pairClass, STATES } from "./pairs.js";

const MAX_LABEL_LENGTH = 16;
const MAX_HORIZONTAL_LABELS = 14;

/** Width in pixels below which the narrow layout is used. */
export const NARROW_WIDTH = 640;

const truncate = (name) => (name.length > MAX_LABEL_LENGTH ? `${name.slice(0, MAX_LABEL_LENGTH - 1)}…` : name);

/** Up to this many nodes share a single ring, so that no edge crosses a node. */
const MAX_SINGLE_RING_NODES = 14;

/**
 * Returns each node's position: x, y, angle, and whether it is on the outer ring. Managers and hubs come first on a
 * single ring, and otherwise form the inner ring.
 */
function layout(nodes, width, height, margin) {
  const inner = nodes.filter(isHubOrManager);
  const others = nodes.filter((node) => !isHubOrManager(node));
  const arrange = (list, radius, startAngle, outer) => list.map((node, index) => {
    const angle = startAngle + (2 * Math.PI * index) / list.length;
    return [node, { x: width / 2 + radius * Math.sin(angle), y: height / 2 - radius * Math.cos(angle), angle, outer }];
  });
  const maxRadius = Math.min(width - 2 * margin, height - 90) / 2;
  if (nodes.length <= MAX_SINGLE_RING_NODES || others.length === 0) {
    return new Map(arrange(nodes, nodes.length === 1 ? 0 : maxRadius, 0, nodes.length > 1));
  }
  return new Map([
    ...arrange(inner, inner.length === 1 ? 0 : maxRadius * 0.42, 0, false),
    ...arrange(others, maxRadius, Math.PI / Math.max(others.length, 2), true)]);
}

function nodeLabel(node, position, horizontal, radius, labelsBelow) {
  const text = truncate(node.name);
  const offset = radius + 8;
  const above = Math.cos(position.angle) > 0.3;
  if (!position.outer || (labelsBelow && !above)) {
    return svg("text", { "text-anchor": "middle", y: radius + 17 }, text);
  }
  const right = Math.sin(position.angle) >= -0.001;
  if (horizontal) {
    const below = Math.cos(position.angle) < 0;
    return !labelsBelow && Math.abs(Math.sin(position.angle)) > 0.3
      ? svg("text", { "text-anchor": right ? "start" : "end", x: right ? offset : -offset, y: 4 }, text)
      : svg("text", { "text-anchor": "middle", y: below ? radius + 17 : -radius - 8 }, text);
  }
  const degrees = (position.angle * 180) / Math.PI - 90;
  return svg("text", {
    "text-anchor": right ? "start" : "end",
    transform: `rotate(${(right ? degrees : degrees + 180).toFixed(1)}) translate(${right ? offset : -offset} 4)`,
  }, text);
}

/** Creates the label for an edge of the selected node, placed closer to the other end. */
function edgeLabel(pair, node, positions, nameOf) {
  const [from, to] = [positions.get(node), positions.get(otherEnd(pair, node))];
  const text = pair.via.length > 0 ? `via ${pair.via.map(nameOf).map(truncate).join(", ")}` : pair.state;
  return svg("text", { class: "note", "text-anchor": "middle", x: from.x + 0.62 * (to.x - from.x), y: from.y + 0.62 * (to.y - from.y) + 4 }, text);
}

/**
 * Draws the ring.
 * @param selected the selected node, or null
 * @param selectNode called with a node, or with null to clear the selection
 */
export function ring({ nodes, pairs, selected, selectNode, nameOf, width }) {
  // A narrow screen has no room for labels beside the nodes.
  const labelsBelow = width < NARROW_WIDTH;
  const height = Math.min(width, nodes.length <= MAX_SINGLE_RING_NODES ? 480 : 680);
  const positions = layout(nodes, width, height, labelsBelow ? 45 : nodes.length <= MAX_SINGLE_RING_NODES ? 130 : 115);
  const radius = nodes.length > MAX_HORIZONTAL_LABELS ? 8 : 12;
  const horizontal = nodes.length <= MAX_HORIZONTAL_LABELS;
  const line = (pair) => {
    const [from, to] = [positions.get(pair.a), positions.get(pair.b)];
    const highlighted = selected !== null && (pair.a === selected || pair.b === selected);
    return svg("line", { class: `pair ${pairClass(pair)} ${selected === null ? "" : highlighted ? "of" : "faint"}`, x1: from.x, y1: from.y, x2: to.x, y2: to.y },
      svg("title", {}, describe(pair, nameOf)));
  };
  const dot = (node, index) => {
    const counts = countByState(pairs.filter((pair) => pair.a === node || pair.b === node));
    const { x, y } = positions.get(node);
    const group = svg("g", {
      class: `dot ${node.status}`, transform: `translate(${x.toFixed(1)} ${y.toFixed(1)})`,
      role: "button", tabindex: (selected ?? nodes[0]) === node ? "0" : "-1", "data-key": `dot ${node.id}`, "aria-pressed": String(node === selected),
      "aria-label": `${node.name}, ${node.status}: ${STATES.filter((state) => counts[state] > 0).map((state) => `${counts[state]} ${state}`).join(", ") || "no tunnels"}`,
    },
    svg("title", {}, `${node.name}: ${node.status}`),
    node.status === "online" ? svg("circle", { class: "beat", r: radius }) : null,
    svg("circle", { class: "focus", r: radius + 7 }),
    isHub(node) ? svg("circle", { class: "hub", r: radius + 5 }) : null,
    svg("circle", { class: `node ${node.role === "mgmt" ? "manager" : ""}`, r: radius }),
    nodeLabel(node, positions.get(node), horizontal, radius, labelsBelow && horizontal));
    group.addEventListener("click", () => selectNode(node === selected ? null : node));
    group.addEventListener("keydown", (event) => onKeyDown(event, index));
    return group;
  };
  const onKeyDown = (event, index) => {
    const step = { ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1 }[event.key];
    if (event.key === "Escape") {
      selectNode(null);
    } else if (event.key === "Enter" || event.key === " ") {
      selectNode(nodes[index] === selected ? null : nodes[index]);
    } else if (step !== undefined) {
      const next = dots[(index + step + nodes.length) % nodes.length];
      dots.forEach((element) => element.setAttribute("tabindex", element === next ? "0" : "-1"));
      next.focus();
    } else {
      return;
    }
    event.preventDefault();
  };
  const dots = nodes.map(dot);
  const selectedPairs = selected === null ? [] : pairs.filter((pair) => pair.a === selected || pair.b === selected);
  return svg("svg", { class: "mesh", viewBox: `0 0 ${width} ${height}`, role: "group", "aria-label": "Mesh graph. The tables below contain the same data." },
    ...pairs.filter((pair) => !selectedPairs.includes(pair)).map(line), ...selectedPairs.map(line), ...dots, ...selectedPairs.map((pair) => edgeLabel(pair, selected, positions, nameOf)));
}
