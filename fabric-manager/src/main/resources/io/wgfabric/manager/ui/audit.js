import { get, list } from "./api.js";
import { button, el, render, status, table } from "./dom.js";

export const title = "Audit log";

const PAGE_SIZE = 50;

export function mount(container) {
  const rows = el("div", {});
  const older = button("Older", "older", () => movePage(-PAGE_SIZE));
  const newer = button("Newer", "newer", () => movePage(PAGE_SIZE));
  const newest = button("Newest", "newest", () => {
    after = null;
    draw();
  });
  let after = null;
  let page = null;
  let isCurrent = () => true;
  container.append(el("div", { role: "group", "aria-label": "Audit log pagination" }, older, " ", newer, " ", newest), el("br"), rows);

  function movePage(offset) {
    const start = page.items.length > 0 ? page.items[0].number - 1 : 0;
    after = Math.max(page.first - 1, start + offset);
    draw();
  }

  async function draw() {
    const requestedAfter = after;
    const [response, ...subjects] = await Promise.all([
      get(`/v1/audit?limit=${PAGE_SIZE}${after === null ? "" : `&after=${after}`}`), list("/v1/nodes?all=true"), list("/v1/operators")]);
    const names = new Map(subjects.flat().map((subject) => [subject.id, subject.name]));
    const displayName = (id) => el("span", { title: id }, names.get(id) ?? id);
    if (requestedAfter !== after || !isCurrent()) {
      return;
    }
    if (after !== null && response.items.length === 0) {
      after = null;
      await draw();
      return;
    }
    page = response;
    const items = [...page.items].reverse();
    older.disabled = items.length === 0 || items.at(-1).number <= page.first;
    newer.disabled = after === null;
    newest.disabled = after === null;
    render(rows, table(after === null ? "Latest entries, newest first" : "Entries, newest first",
      ["No.", "Time", "Actor", "Action", "Subject", "Outcome", "Detail"],
      items.map((entry) => [String(entry.number),
        el("span", { class: "mono" }, entry.time.replace("T", " ").replace(/\.\d+Z$|Z$/, "Z")),
        el("span", {}, entry.actor.user ? userLabel(entry.actor.user) : displayName(entry.actor.id), el("small", {}, entry.actor.kind.toLowerCase() + (entry.actor.from ? ` from ${entry.actor.from}` : ""))),
        entry.action, displayName(entry.subject),
        entry.outcome === "accepted" ? status("accepted") : el("span", { class: "status refused" }, entry.outcome),
        entry.detail]),
      "No audit log entries."));
  }

  return {
    async update(cluster, isActive) {
      isCurrent = isActive;
      if (after === null) {
        await draw();
      }
    },
  };
}

function userLabel(user) {
  return `${user.access.toLowerCase()}:${user.name} (${user.subject})`;
}
