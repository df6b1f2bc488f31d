import { change, list } from "./api.js";
import { ask, attempt, present, tell } from "./dialog.js";
import { button, checkbox, el, field, form, input, items, moment, mono, qr, role, select, show, status, table } from "./dom.js";

export const title = "Tokens";

const LIVES = [["3600", "1 hour"], ["86400", "1 day"], ["604800", "7 days"], ["2592000", "30 days"]];

async function copy(text) {
  try {
    await navigator.clipboard.writeText(text);
    tell("copied");
  } catch {
    tell("this browser does not let a page copy; select the line and copy it", true);
  }
}

/** Shows the token, which can be read this one time only. */
function reveal(place, created, done = () => place.replaceChildren()) {
  show(place,
    el("p", {}, created.role === "device" ? "Open this on the device" : "Run this on the machine", " that shall join. It is shown here once, and admits ",
      created.uses === 0 ? "any number of nodes" : created.uses === 1 ? "one node" : `${created.uses} nodes`,
      "; it expires ", moment(created.expires), "."),
    el("code", { class: "joinline mono" }, created.joinCommand),
    qr(created.qr, "The link"),
    button("Copy", "copy", () => copy(created.joinCommand), "main"), " ",
    button("Done", "done", done));
  place.querySelector("button").focus();
}

/** Asks only what one machine needs, and shows the line to run there. */
export async function addMachine(context) {
  const wish = await ask("Add a machine", "You get a line to run there as root, which is good once within an hour.", "Get the line", [
    field("Role", select("machine-role", [["peer", "peer"], ...(context.isAdmin ? [["mgmt", "manager"]] : [])])),
    field("Tags, by commas", input("machine-tags"))]);
  const created = wish && await attempt(
    () => change("POST", "/v1/tokens", { role: wish["machine-role"], tags: items(wish["machine-tags"]) }), "The token is made");
  if (created) {
    present("Add a machine", (place, close) => reveal(place, created, close));
  }
}

function creation(context) {
  const result = el("div", { "aria-live": "polite" });
  const fields = [
    field("Role", select("role", [["peer", "peer"], ["device", "device"], ["mgmt", "manager"]])),
    field("Valid for", select("ttl", LIVES)),
    field("Uses (0: any number)", input("uses", { type: "number", min: "0", max: "1000000", value: "1", required: true })),
    field("Tags, by commas", input("tags")),
    checkbox("ephemeral", "Ephemeral nodes"),
    checkbox("approval", "Needs approval")];
  return el("section", { class: "card" }, form("Create token", fields, async (wish) => {
    const created = await attempt(() => change("POST", "/v1/tokens", {
      role: wish.role,
      ttlSeconds: Number(wish.ttl),
      uses: Number(wish.uses),
      tags: items(wish.tags),
      ephemeral: wish.ephemeral === "on",
      needsApproval: wish.approval === "on",
    }), "The token is made");
    if (created) {
      reveal(result, created);
      context.refresh();
    }
  }), result);
}

async function revoke(token, context) {
  const answer = await ask(`Revoke ${token.id}?`, "Nobody joins with it any more.", "Revoke",
    [checkbox("cascade", `Also quarantine the ${token.nodes.length} nodes that joined with it`)], true);
  if (answer) {
    const cascade = answer.cascade === "on";
    await attempt(() => change("DELETE", `/v1/tokens/${encodeURIComponent(token.id)}${cascade ? "?cascade=true" : ""}`),
      cascade ? "The token is revoked, its nodes are quarantined" : "The token is revoked");
    context.refresh();
  }
}

export function open(place, context) {
  const rows = el("div", {});
  let shown = "";
  if (context.mayAct) {
    place.append(creation(context), el("h2", {}, "Tokens"));
  }
  place.append(rows);
  return {
    async update() {
      const tokens = await list("/v1/tokens");
      const mark = JSON.stringify(tokens);
      if (mark === shown) {
        return;
      }
      shown = mark;
      tokens.sort((a, b) => b.created.localeCompare(a.created));
      show(rows, table(`${tokens.length} tokens, the newest first; nothing here admits anybody`,
        ["Id", "State", "Role", "Used", "Expires", "Tags", "Nodes", "Actions"],
        tokens.map((token) => [
          mono(token.id), status(token.state),
          role(token) + (token.ephemeral ? ", ephemeral" : "") + (token.needsApproval ? ", needs approval" : ""),
          `${token.used} of ${token.uses === 0 ? "any number" : token.uses}`,
          moment(token.expires), [...token.tags].join(", "), String(token.nodes.length),
          context.mayAct && token.revoked === undefined
            ? el("button", { type: "button", class: "danger", "data-key": token.id, "aria-label": `Revoke ${token.id}`, on: () => revoke(token, context) }, "Revoke")
            : "",
        ]), "There is no token yet."));
    },
  };
}
