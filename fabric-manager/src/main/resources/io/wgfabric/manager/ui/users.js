// Users view: the people who own nodes or have created credentials.
import { byName, list } from "./api.js";
import { count, el, input, relativeTime, render, status, tagList, twoLines, userLink } from "./dom.js";
import { resetPagination, table } from "./table.js";

export const title = "Users";
export const description = "The people who have signed in, or own nodes or credentials.";

export function mount(container) {
  const filter = input("filter", { type: "search", "aria-label": "Search", placeholder: "Search by name, group or status", size: "40" });
  const rows = el("div");
  let users = [];
  const draw = () => {
    const query = filter.value.trim().toLowerCase();
    const matches = users.filter((user) => [user.name, user.status, ...user.groups].some((text) => text.toLowerCase().includes(query)));
    render(rows, table(`${matches.length} of ${count(users.length, "user")}`, ["Name", "Status", "Groups", "Nodes", "Last sign-in", "Confirmed"],
      matches.map((user) => [
        () => twoLines(userLink(user.name, user.id), !user.issuer && "local user"), () => twoLines(status(user.status), user.status !== "removed" && user.cause),
        () => tagList(user.groups), String(user.nodes), () => relativeTime(user.lastSignIn), () => relativeTime(user.lastConfirmed)]),
      users.length === 0 ? "No users yet. A user appears after signing in, or as the owner of a token or credential." : "No users match your search."));
  };
  filter.addEventListener("input", () => {
    resetPagination();
    draw();
  });
  container.append(el("div", { role: "search" }, filter), rows);
  return {
    async update() {
      users = (await list("/v1/users")).sort(byName);
      draw();
    },
  };
}
