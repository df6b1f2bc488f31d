// Sortable tables.
import { el } from "./dom.js";

/** A table with more columns than this is displayed as one card per row on narrow screens. */
const MAX_COMPACT_COLUMNS = 3;

const ACTIONS_COLUMN = "Actions";

const collator = new Intl.Collator(undefined, { numeric: true });

/** The sort order that the user chose for each table, keyed by its columns. It outlives the table's elements. */
const sortOrders = new Map();

/** Creates cell content that is sorted by a number instead of by its text. */
export const sortBy = (number, ...content) => el("span", { "data-sort": number ?? "" }, ...content);

/** Pads the groups of an IPv6 address, in decimal, so that the collator orders addresses numerically and after IPv4. */
function ipv6Key(address) {
  const [head, tail = []] = address.split("::").map((part) => part.split(":").filter((group) => group !== ""));
  const zeros = Array.from({ length: 8 - head.length - tail.length }, () => "0");
  return `ipv6 ${[...head, ...zeros, ...tail].map((group) => parseInt(group, 16)).join(" ")}`;
}

/** Returns the number or text by which a cell is sorted, or null if the cell has no value. */
function sortKey(cell) {
  const number = cell.querySelector("[data-sort]")?.dataset.sort;
  if (number !== undefined) {
    return number === "" ? null : Number(number);
  }
  const text = document.createTreeWalker(cell, NodeFilter.SHOW_TEXT).nextNode()?.data ?? "";
  return text === "" || text === "–" ? null : text.replace(/^([0-9a-f]{0,4}:){2,7}[0-9a-f]{0,4}/, ipv6Key);
}

/** Sorts rows by a column. Cells without a value come last in both directions. */
function sorted(rows, { column, descending }) {
  const compare = (a, b) => (typeof a === "number" ? a - b : collator.compare(a, b)) * (descending ? -1 : 1);
  return rows.map((row) => [sortKey(row.cells[column]), row])
    .sort(([a], [b]) => (a === null || b === null ? (a === null) - (b === null) : compare(a, b)))
    .map(([, row]) => row);
}

function tableRow(columns, [header, ...cells]) {
  return el("tr", {}, el("th", { scope: "row" }, header),
    ...cells.map((cell, index) => el("td", { "data-label": columns[index + 1] }, cell)));
}

/**
 * Creates a table. Each row is an array of strings, elements or nulls; its first cell is the row header.
 * @param sortable false if the rows are one page of a longer list
 * @param maxRows the number of rows to display, after sorting all of them
 */
export function table(caption, columns, rows, emptyText, { sortable = true, maxRows = Infinity } = {}) {
  if (rows.length === 0) {
    return el("p", { class: "card empty" }, emptyText);
  }
  const id = columns.join();
  const rowElements = rows.map((cells) => tableRow(columns, cells));
  const body = el("tbody");
  const headers = columns.map((name, column) => el("th", { scope: "col", "data-label": name },
    sortable && rows.length > 1 && name !== ACTIONS_COLUMN ? el("button", { type: "button", "data-key": `${id} ${name}`, on: () => toggle(column) }, name) : name));

  function toggle(column) {
    const previous = sortOrders.get(id);
    sortOrders.set(id, { column, descending: previous?.column === column && !previous.descending });
    arrange();
  }

  function arrange() {
    const order = sortOrders.get(id);
    headers.forEach((header) => header.removeAttribute("aria-sort"));
    headers[order?.column]?.setAttribute("aria-sort", order.descending ? "descending" : "ascending");
    body.replaceChildren(...(order ? sorted(rowElements, order) : rowElements).slice(0, maxRows));
  }

  arrange();
  return el("div", { class: `scroll${columns.length > MAX_COMPACT_COLUMNS ? " wide" : ""}`, tabindex: "0", role: "region", "aria-label": caption, "data-key": id },
    el("table", {},
      el("caption", {}, caption, rows.length > maxRows && ` (${rows.length - maxRows} more not shown)`),
      el("thead", {}, el("tr", {}, ...headers)),
      body));
}
