// The page of one user, with all that the user owns or has created.
import { find, get, list, mutate } from "./api.js";
import { copyable } from "./clipboard.js";
import { confirmDialog, notify, runAction } from "./dialog.js";
import { button, checkbox, count, el, field, input, link, properties, relativeTime, render, splitList, status, tagList, twoLines } from "./dom.js";
import { itemKind, itemLink, timeOrNever } from "./inventory.js";
import { table } from "./table.js";

export const title = "User";

const EFFECTS = { remove: "Removed", quarantine: "Quarantined", keep: "Kept" };

const userPath = (id, suffix = "") => `/v1/users/${encodeURIComponent(id)}${suffix}`;

const withoutSuffix = (user) => user.name.replace(/-[0-9a-f]{8}$/, "");

/** One person can be both a local user and a user of the provider. The later name then has a suffix. */
const namesakeWarnings = (user) => list("/v1/users").then(
  (users) => users.filter((other) => other.status !== "removed" && other.id !== user.id && withoutSuffix(other) === withoutSuffix(user))
    .map((other) => `The user ${other.name} may be the same person, and is not removed.`),
  (error) => [`The list of users is unavailable: ${error.message}`]);

async function remove(user, context) {
  const path = (keep) => userPath(user.id, `?keep-infrastructure=${keep}`);
  const [full, partial, warnings] = await Promise.all([get(path(false)), get(path(true)), namesakeWarnings(user)]);
  if (full.items.some((item) => item.id === context.credentialId)) {
    warnings.push("This revokes the credential that you are using. Root on a manager can create a new one with “fabric operator create”.");
  }
  const notices = warnings.map((text) => el("p", { class: "notice mild" }, text));
  const plan = el("div");
  const showPlan = ({ items }) => render(plan, table("What the removal does", ["Name", "Type", "Effect"],
    items.map((item) => [item.name, itemKind(item), EFFECTS[item.onRemoval]]), "This user has nothing that grants access.", { sortable: false }));
  const keepOption = checkbox("keep", "Keep the join rules, and the nodes that this user admitted but does not own");
  keepOption.addEventListener("change", (event) => showPlan(event.target.checked ? partial : full));
  showPlan(full);
  const values = await confirmDialog(`Remove ${user.name}?`, "The user will no longer be able to sign in. Removed items cannot be restored.", "Remove", [...notices, plan, keepOption], true);
  return values && runAction(() => mutate("DELETE", path(values.keep === "on")), `${user.name} removed`);
}

async function restore(user) {
  const confirmed = await confirmDialog(`Restore ${user.name}?`, "The user will be able to sign in and own nodes again. Nothing that was removed comes back.", "Restore");
  return confirmed && runAction(() => mutate("POST", userPath(user.id, "/restore")), `${user.name} restored`);
}

async function suspend(user) {
  const values = await confirmDialog(`Suspend ${user.name}?`, "The user’s nodes, sessions, credentials and tokens will stop working until you resume the user. Nothing is deleted.", "Suspend",
    [field("Reason", input("reason", { required: true }))], true);
  return values && runAction(() => mutate("POST", userPath(user.id, "/suspend"), { reason: values.reason }), `${user.name} suspended`);
}

async function resume(user) {
  const confirmed = await confirmDialog(`Resume ${user.name}?`, "The user’s nodes, credentials and tokens will work again.", "Resume");
  return confirmed && runAction(() => mutate("POST", userPath(user.id, "/resume")), `${user.name} resumed`);
}

async function approveName(user) {
  const confirmed = await confirmDialog(`Approve the name ${user.name}?`,
    `The user may have chosen this name. Check that the subject ${user.subject} is the account of the person whom you expect.`, "Approve");
  return confirmed && runAction(() => mutate("PUT", userPath(user.id, "/name"), { name: user.name }), "Name approved");
}

async function rename(user) {
  const values = await confirmDialog(`Rename ${user.name}`, "The access policy selects users by name. This user’s nodes will lose the access of the old name and gain that of the new one.", "Rename",
    [field("Name", input("name", { value: user.name, required: true }))]);
  return values && runAction(() => mutate("PUT", userPath(user.id, "/name"), { name: values.name.trim() }), "User renamed");
}

async function editGroups(user) {
  const values = await confirmDialog(`Edit the groups of ${user.name}`, "The change applies to all nodes that this user owns.", "Save",
    [field("Groups (comma-separated)", input("groups", { value: user.groups.join(", ") }))]);
  return values && runAction(() => mutate("PUT", userPath(user.id, "/groups"), { groups: splitList(values.groups) }), "Changes saved");
}

function actionButtons(user, context) {
  const create = (label, action, kind) => button(label, label, () => action(user, context).then(context.refresh, (error) => notify(error.message, true)), kind);
  const isRemoved = user.status === "removed";
  return [
    context.canWrite && !user.issuer && !isRemoved && create("Edit groups", editGroups),
    context.isAdmin && !user.nameApproved && !isRemoved && create("Approve name", approveName),
    context.isAdmin && create("Rename", rename),
    context.isAdmin && !isRemoved && (user.status === "suspended" ? create("Resume", resume) : create("Suspend", suspend, "danger")),
    context.isAdmin && (isRemoved ? create("Restore", restore) : create("Remove", remove, "danger"))];
}

export function mount(container, context) {
  let idOrName = context.item;
  return {
    async update() {
      const found = await find(userPath(idOrName));
      if (found === null) {
        render(container, el("p", { class: "card empty" }, `There is no user “${idOrName}”.`));
        return;
      }
      const { user, items } = found;
      // From now on, follow this user through a rename.
      idOrName = user.id;
      context.setTitle(user.name, status(user.status), " ", user.status !== "removed" && user.cause);
      render(context.toolbar, ...actionButtons(user, context));
      render(container,
        properties("Details", [
          ["ID", copyable(user.id)],
          ["Name", user.nameApproved ? "Approved" : "Not approved, so the access policy cannot select it"],
          ["Issuer", user.issuer ?? "None (local user)"],
          ["Subject", user.issuer && copyable(user.subject)],
          ["Groups", user.groups.length > 0 ? tagList(user.groups) : "None"],
          ["Owned nodes", link(count(user.nodes, "node"), "nodes", { owner: user.name })],
          ["Created", relativeTime(user.created)],
          ["Last sign-in", user.lastSignIn && relativeTime(user.lastSignIn)],
          ["Last confirmed", user.lastConfirmed && relativeTime(user.lastConfirmed)],
        ]),
        el("div", { class: "bar" }, el("h2", {}, "Owned and created"), link("View in audit log", "audit", { text: user.name })),
        table(count(items.length, "item"), ["Name", "Type", "Relation", "Expires"],
          items.map((item) => [twoLines(itemLink(item), item.description), itemKind(item), item.owned ? "Owner" : "Creator", timeOrNever(item.expires)]),
          "This user has nothing that grants access."));
    },
  };
}
