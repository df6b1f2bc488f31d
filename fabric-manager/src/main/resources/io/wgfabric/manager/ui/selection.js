// Actions on several nodes of the node list. Managers cannot be selected, so that one action cannot cost the cluster its quorum.
import { button, checkbox, count, el, render } from "./dom.js";

const isSelectable = (node) => node.role !== "mgmt";

/**
 * Creates the checkboxes of the node list, and the bar with the actions for the selected nodes.
 * @param actionsOf returns the labels of the actions that apply to a node
 * @param perform called with a label and the selected nodes to which it applies; resolves to the nodes that it has changed
 */
export function nodeSelection(rows, actionsOf, perform) {
  const selectAll = checkbox("select-all", "Select all matching nodes, except managers");
  const selectAllInput = selectAll.querySelector("input");
  const actions = el("div", { class: "buttons", role: "group", "aria-label": "Actions for the selected nodes" });
  let candidates = [];
  let selectedIds = new Set();

  function actionButton(label, selected) {
    const targets = selected.filter((node) => actionsOf(node).includes(label));
    return button(`${label} ${count(targets.length, "node")}`, label, async () => {
      (await perform(label, targets)).forEach((node) => selectedIds.delete(node.id));
      draw();
    }, label === "Remove" ? "danger" : "");
  }

  function draw(selected = candidates.filter((node) => selectedIds.has(node.id))) {
    selectedIds = new Set(selected.map((node) => node.id));
    selectAllInput.checked = selected.length > 0 && selected.length === candidates.length;
    selectAllInput.indeterminate = selected.length > 0 && selected.length < candidates.length;
    rows.querySelectorAll("input").forEach((box) => { box.checked = selectedIds.has(box.value); });
    render(actions, ...[...new Set(selected.flatMap(actionsOf))].sort().map((label) => actionButton(label, selected)));
  }

  selectAllInput.addEventListener("change", () => draw(selectAllInput.checked ? candidates : []));
  rows.addEventListener("change", ({ target }) => draw(candidates.filter((node) => (node.id === target.value ? target.checked : selectedIds.has(node.id)))));
  return {
    element: el("div", { class: "bar" }, selectAll, actions),
    checkbox: (node) => el("input", {
      type: "checkbox", value: node.id, checked: selectedIds.has(node.id), disabled: !isSelectable(node), "aria-label": `Select ${node.name}`, "data-key": `select ${node.id}`,
    }),
    /** Sets the nodes that match the filters, and deselects all others. */
    update(matches) {
      candidates = matches.filter(isSelectable);
      draw();
    },
  };
}
