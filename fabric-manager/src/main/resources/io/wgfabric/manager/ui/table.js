// Sortable, paginated tables.
import { button, el } from "./dom.js";

/** A table with more columns than this is displayed as one card per row on narrow screens. */
const MAX_COMPACT_COLUMNS = 3;

const PAGE_SIZE = 150;

const ACTIONS_COLUMN = "Actions";

const collator = new Intl.Collator(undefined, { numeric: true });

/** The sort order that the user chose for each table, keyed by its columns. It outlives the table's elements. */
const sortOrders = new Map();

/** The index of the page that the user chose for each table, keyed like the sort orders. */
const pageIndexes = new Map();

/** Makes every table start at its first page when it is next created. */
export const resetPagination = () => pageIndexes.clear();

const contentOf = (cell) => (typeof cell === "function" ? cell() : cell);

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
  const number = cell.querySelector("[data-sort]:not(small *)")?.dataset.sort;
  if (number !== undefined) {
    return number === "" ? null : Number(number);
  }
  cell.querySelectorAll("wbr").forEach((lineBreak) => lineBreak.remove());
  cell.normalize();
  const text = document.createTreeWalker(cell, NodeFilter.SHOW_TEXT).nextNode()?.data ?? "";
  return text === "" || text === "–" ? null : text.replace(/^([0-9a-f]{0,4}:){2,7}[0-9a-f]{0,4}/, ipv6Key);
}

/** Sorts rows by a column. Cells without a value come last in both directions. */
function sorted(rows, { column, descending }) {
  const compare = (a, b) => (typeof a === "number" ? a - b : collator.compare(a, b)) * (descending ? -1 : 1);
  return rows.map((row) => [sortKey(el("td", {}, contentOf(row[column])).cloneNode(true)), row])
    .sort(([a], [b]) => (a === null || b === null ? (a === null) - (b === null) : compare(a, b)))
    .map(([, row]) => row);
}

function tableRow(columns, [header, ...cells]) {
  return el("tr", {}, el("th", { scope: "row" }, header),
    ...cells.map((cell, index) => el("td", { "data-label": columns[index + 1] }, cell)));
}

/**
 * Creates a table. Each row is an array of strings, elements or nulls; its first cell is the row header.
 * A cell can also be a function that returns its content. It is called only to display the cell or to sort by it.
 * @param sortable false if the rows are one page of a longer list
 */
export function table(caption, columns, rows, emptyText, { sortable = true } = {}) {
  if (rows.length === 0) {
    return el("p", { class: "card empty" }, emptyText);
  }
  const id = columns.join();
  const lastPage = Math.ceil(rows.length / PAGE_SIZE) - 1;
  const currentPage = () => Math.min(pageIndexes.get(id) ?? 0, lastPage);
  const previousButton = button("Previous", `${id} previous`, () => showPage(currentPage() - 1));
  const nextButton = button("Next", `${id} next`, () => showPage(currentPage() + 1));
  const range = el("span", { class: "soft", "aria-live": "polite" });
  let orderedRows = rows;
  const body = el("tbody");
  const headers = columns.map((name, column) => el("th", { scope: "col", "data-label": name },
    sortable && rows.length > 1 && name !== ACTIONS_COLUMN ? el("button", { type: "button", "data-key": `${id} ${name}`, on: () => toggle(column) }, name) : name));

  function toggle(column) {
    const previous = sortOrders.get(id);
    sortOrders.set(id, { column, descending: previous?.column === column && !previous.descending });
    pageIndexes.delete(id);
    arrange();
  }

  function arrange() {
    const order = sortOrders.get(id);
    headers.forEach((header) => header.removeAttribute("aria-sort"));
    headers[order?.column]?.setAttribute("aria-sort", order.descending ? "descending" : "ascending");
    orderedRows = order ? sorted(rows, order) : rows;
    showPage(currentPage());
  }

  function showPage(page) {
    pageIndexes.set(id, page);
    const start = page * PAGE_SIZE;
    const visible = orderedRows.slice(start, start + PAGE_SIZE);
    body.replaceChildren(...visible.map((cells) => tableRow(columns, cells.map(contentOf))));
    range.textContent = `Rows ${start + 1}–${start + visible.length} of ${rows.length}`;
    previousButton.disabled = page === 0;
    nextButton.disabled = page === lastPage;
  }

  arrange();
  return el("div", { class: `scroll${columns.length > MAX_COMPACT_COLUMNS ? " wide" : ""}`, tabindex: "0", role: "region", "aria-label": caption, "data-key": id },
    lastPage > 0 && el("div", { class: "bar pagination" }, range, el("div", { class: "buttons" }, previousButton, nextButton)),
    el("table", {},
      el("caption", {}, caption),
      el("thead", {}, el("tr", {}, ...headers)),
      body));
}
