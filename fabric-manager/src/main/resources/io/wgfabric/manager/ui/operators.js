// Operators view: operator credentials and the identity provider's group-to-role mappings.
import { byName, get, list, mutate } from "./api.js";
import { confirmDialog, runAction } from "./dialog.js";
import { button, download, el, field, form, input, render, select } from "./dom.js";
import { table } from "./table.js";

export const title = "Operators";
export const description = "The people and programs that can manage this cluster.";

const ROLES = ["viewer", "operator", "admin"].map((role) => [role, role]);

const base64 = (bytes) => btoa(String.fromCharCode(...bytes));

/** Creates a credential as the CLI does: the secret is generated locally, and only its hash is sent to the managers. */
async function createCredential(name, role) {
  const id = `o-${crypto.getRandomValues(new BigUint64Array(1))[0].toString(32).padStart(13, "0")}`;
  const secret = crypto.getRandomValues(new Uint8Array(32));
  const secretHash = base64(new Uint8Array(await crypto.subtle.digest("SHA-256", secret)));
  const { cluster, managers, caCertificate } = await mutate("POST", "/v1/operators", { id, name, role, secretHash });
  const credential = `wgfop.${id}.${base64(secret).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "")}`;
  download(`${name}.json`, JSON.stringify({ cluster, managers, caCertificate, credential }));
}

async function revoke(operator, context) {
  if (await confirmDialog(`Revoke ${operator.name}?`, "The credential and its sessions will be invalidated on all managers immediately.", "Revoke", [], true)) {
    await runAction(() => mutate("DELETE", `/v1/operators/${operator.id}`), `${operator.name} revoked`);
    context.refresh();
  }
}

function addOperatorForm(context) {
  const fields = [field("Name", input("name", { required: true, maxlength: "63" })), field("Role", select("role", ROLES))];
  return el("section", { class: "card" }, form("Add operator", fields, async (values, formElement) => {
    await runAction(() => createCredential(values.name.trim(), values.role).then(() => formElement.reset()), "Operator added. The downloaded file is the only copy of the credential.");
    context.refresh();
  }));
}

export function mount(container, context) {
  const rows = el("div", { class: "stack" });
  container.append(...(context.isAdmin ? [addOperatorForm(context)] : []), rows);
  return {
    async update() {
      const [operators, { provider }] = await Promise.all([list("/v1/operators"), get("/v1/identity-provider")]);
      render(rows,
        table("Operator credentials", ["Name", "Role", "Actions"],
          operators.sort(byName).map((operator) => [operator.name, operator.role,
            context.isAdmin ? button("Revoke", operator.id, () => revoke(operator, context), "danger") : ""]), ""),
        el("h2", {}, "Identity provider"),
        table(`Group mappings for ${provider?.issuer}`, ["Group", "Role"], Object.entries(provider?.roles ?? {}),
          "No identity provider is configured. Add a signIn section to your configuration and run “fabric apply”."));
    },
  };
}
