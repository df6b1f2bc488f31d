// Operators' credentials, and the groups of the identity provider.
import { byName, change, get, list } from "./api.js";
import { ask, attempt } from "./dialog.js";
import { button, download, el, field, form, input, select, show, table } from "./dom.js";

export const title = "Operators";

const ROLES = ["viewer", "operator", "admin"].map((role) => [role, role]);

const base64 = (bytes) => btoa(String.fromCharCode(...bytes));

/** Makes a credential as the command does: the secret is made here, and the managers get its hash. */
async function create(name, access) {
  const id = `o-${crypto.getRandomValues(new BigUint64Array(1))[0].toString(32).padStart(13, "0")}`;
  const secret = crypto.getRandomValues(new Uint8Array(32));
  const secretHash = base64(new Uint8Array(await crypto.subtle.digest("SHA-256", secret)));
  const { cluster, managers, authority } = await change("POST", "/v1/operators", { id, name, access, secretHash });
  const credential = `wgfop.${id}.${base64(secret).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "")}`;
  download(`${name}.json`, JSON.stringify({ cluster, managers, authority, credential }));
}

async function revoke(operator, context) {
  if (await ask(`Revoke ${operator.name}?`, "The credential and its sessions end on every manager at once.", "Revoke", [], true)) {
    await attempt(() => change("DELETE", `/v1/operators/${operator.id}`), `${operator.name} is revoked`);
    context.refresh();
  }
}

function creation(context) {
  const fields = [field("Name", input("name", { required: true, maxlength: "63" })), field("Role", select("access", ROLES))];
  return el("section", { class: "card" }, form("Add operator", fields, async (wish, filled) => {
    await attempt(() => create(wish.name.trim(), wish.access).then(() => filled.reset()), "The file that was saved has the only copy of the credential");
    context.refresh();
  }));
}

export function open(place, context) {
  const rows = el("div", {});
  place.append(...(context.isAdmin ? [creation(context), el("br")] : []), rows);
  return {
    async update() {
      const [operators, { provider }] = await Promise.all([list("/v1/operators"), get("/v1/identity-provider")]);
      show(rows,
        table("People and programs with a credential of their own", ["Name", "Role", "Actions"],
          operators.sort(byName).map((operator) => [operator.name, operator.access,
            context.isAdmin ? button("Revoke", operator.id, () => revoke(operator, context), "danger") : ""]), ""),
        el("h2", {}, "Identity provider"),
        table(`The groups of ${provider?.issuer}`, ["Group", "Role"], Object.entries(provider?.roles ?? {}),
          "There is none; the section signIn of “fabric apply” sets one."));
    },
  };
}
