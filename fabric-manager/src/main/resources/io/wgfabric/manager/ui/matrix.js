// Draws a mesh that is too large for the ring as a matrix, with one cell per pair.
import { el, svg } from "./dom.js";
import { describe, otherEnd, pairClass } from "./pairs.js";

const LABEL_WIDTH = 78;

/** Maximum width in pixels, so that the whole matrix fits on the screen. */
const MAX_WIDTH = 760;

/**
 * Draws the matrix.
 * @param selected the selected node, or null
 * @param selectNode called with a node, or with null to clear the selection
 */
export function matrix({ nodes, pairs, selected, selectNode, nameOf, width: availableWidth }) {
  const left = Math.min(LABEL_WIDTH, Math.floor(availableWidth * 0.2));
  // Round to whole pixels to keep the cells sharp.
  const cell = Math.max(1, Math.floor((Math.min(availableWidth, MAX_WIDTH) - left) / nodes.length));
  const gap = cell > 3 ? 1 : 0;
  const size = cell * nodes.length;
  const width = left + size + 2;
  const indexOf = new Map(nodes.map((node, index) => [node, index]));
  const byCell = new Map();
  const paths = new Map();
  for (const pair of pairs) {
    for (const [row, column] of [[pair.a, pair.b], [pair.b, pair.a]].map((ends) => ends.map((node) => indexOf.get(node)))) {
      byCell.set(row * nodes.length + column, pair);
      const kind = pairClass(pair);
      paths.set(kind, `${paths.get(kind) ?? ""}M${column * cell} ${row * cell}h${cell - gap}v${cell - gap}h${gap - cell}z`);
    }
  }
  // Show only as many labels as remain legible. A crosshair marks the current cell.
  const labelStep = Math.ceil(13 / cell);
  const labels = nodes.map((node, index) => (index % labelStep === 0
    ? svg("text", { class: "note", "text-anchor": "end", x: -5, y: (index + 0.5) * cell + 4 }, node.name.slice(0, 11)) : null));
  const rowBar = svg("rect", { class: "cross", width: size, height: cell, visibility: "hidden" });
  const columnBar = svg("rect", { class: "cross", width: cell, height: size, visibility: "hidden" });
  const details = el("p", { class: "said", "aria-live": "polite" });
  let row = selected === null ? 0 : indexOf.get(selected);
  let column = 0;

  function moveCursor(newRow, newColumn) {
    row = Math.max(0, Math.min(nodes.length - 1, newRow));
    column = Math.max(0, Math.min(nodes.length - 1, newColumn));
    rowBar.setAttribute("y", row * cell);
    columnBar.setAttribute("x", column * cell);
    for (const bar of [rowBar, columnBar]) {
      bar.setAttribute("visibility", "visible");
    }
    const pair = byCell.get(row * nodes.length + column);
    details.textContent = row === column ? `${nodes[row].name}: ${nodes[row].status}`
      : pair === undefined ? `${nodes[row].name} – ${nodes[column].name}: no tunnel`
        : describe({ ...pair, a: nodes[row], b: otherEnd(pair, nodes[row]) }, nameOf);
  }

  const area = svg("g", { transform: `translate(${left} 4)` },
    ...[...paths].map(([kind, d]) => svg("path", { class: `cell ${kind}`, d })),
    svg("path", { class: "diagonal", d: nodes.map((_, index) => `M${index * cell} ${index * cell}h${cell - gap}v${cell - gap}h${gap - cell}z`).join("") }),
    selected === null ? null : svg("rect", { class: "chosen", x: -1, y: indexOf.get(selected) * cell - 1, width: size + 2, height: cell + 2 }),
    rowBar, columnBar, ...labels);
  const graph = svg("svg", {
    class: "mesh matrix", viewBox: `0 0 ${width} ${size + 8}`, width, height: size + 8, tabindex: "0", role: "application", "data-key": "matrix",
    "aria-label": "Connectivity matrix with one row and one column per node. Use the arrow keys to move, and Enter to select the row's node.",
  }, area);
  const cellAt = (event) => {
    const box = graph.getBoundingClientRect();
    const scale = width / box.width;
    return [Math.floor(((event.clientY - box.top) * scale - 4) / cell), Math.floor(((event.clientX - box.left) * scale - left) / cell)];
  };
  graph.addEventListener("pointermove", (event) => moveCursor(...cellAt(event)));
  graph.addEventListener("click", (event) => {
    moveCursor(...cellAt(event));
    selectNode(nodes[row]);
  });
  graph.addEventListener("keydown", (event) => {
    const step = { ArrowRight: [0, 1], ArrowDown: [1, 0], ArrowLeft: [0, -1], ArrowUp: [-1, 0] }[event.key];
    if (step !== undefined) {
      moveCursor(row + step[0], column + step[1]);
    } else if (event.key === "Enter" || event.key === " ") {
      selectNode(nodes[row]);
    } else if (event.key === "Escape") {
      selectNode(null);
    } else {
      return;
    }
    event.preventDefault();
  });
  details.textContent = "Hover over a cell or use the arrow keys to see details. Click or press Enter to select the row’s node.";
  return el("div", {}, details, graph);
}
