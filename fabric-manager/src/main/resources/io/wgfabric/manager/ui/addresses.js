import { list, mutate } from "./api.js";
import { copyable } from "./clipboard.js";
import { confirmDialog, runAction } from "./dialog.js";
import { button, el, field, form, input, nodeLink, relativeTime, render, status } from "./dom.js";
import { sortBy, table } from "./table.js";

export const title = "Addresses";
export const description = "The pools from which nodes get their overlay addresses.";

/** The name for which the gateways' addresses are reserved; see GatewaySettings. */
const GATEWAYS = "fabric-gateways";

/** Returns the label and the effect of the action that frees an address, or null if there is none. */
function releaseAction({ state, reservedFor }) {
  if (reservedFor && reservedFor !== GATEWAYS) {
    return ["Remove reservation", state === "leased" ? "The node keeps the address until it is removed." : `The address will no longer be kept for ${reservedFor}.`];
  }
  return state === "cooldown" ? ["End cooldown", "A new node can get the address at once."] : null;
}

function releaseButton(allocation, context) {
  const [label, effect] = releaseAction(allocation) ?? [];
  return context.canWrite && label !== undefined && button(label, allocation.address, async () => {
    if (await confirmDialog(`${label} of ${allocation.address}?`, effect, label, [], true)) {
      await runAction(() => mutate("DELETE", `/v1/ipam/addresses/${encodeURIComponent(allocation.address)}`), "Changes saved");
      context.refresh();
    }
  });
}

function reservationForm(context) {
  const fields = [field("Address", input("address", { required: true, class: "mono" })), field("Node name", input("name", { required: true }))];
  return el("section", { class: "card" }, form("Reserve", fields, async (values, formElement) => {
    if (await runAction(() => mutate("POST", "/v1/ipam/reservations", values), `${values.address} reserved for ${values.name}`)) {
      formElement.reset();
      context.refresh();
    }
  }));
}

async function addPool(context) {
  const values = await confirmDialog("Add pool", "The pool is used once the earlier pools are exhausted.", "Add", [field("Prefix (CIDR)", input("pool", { required: true, class: "mono", placeholder: "10.81.0.0/16" }))]);
  if (values) {
    await runAction(() => mutate("POST", "/v1/ipam/pools", values), `${values.pool} added`);
    context.refresh();
  }
}

async function removePool({ pool }, context) {
  if (await confirmDialog(`Remove ${pool}?`, "Nodes will stop routing this prefix into the overlay.", "Remove", [], true)) {
    await runAction(() => mutate("DELETE", `/v1/ipam/pools/${pool}`), `${pool} removed`);
    context.refresh();
  }
}

export function mount(container, context) {
  const poolTable = el("div", {});
  const addressTable = el("div", {});
  let lastFingerprint = "";
  container.append(poolTable, el("h2", {}, "Allocations"));
  if (context.canWrite) {
    container.append(reservationForm(context));
  }
  if (context.isAdmin) {
    context.toolbar.append(button("Add pool", "pool", () => addPool(context)));
  }
  container.append(addressTable);
  return {
    async update() {
      const [pools, allocations] = await Promise.all([list("/v1/ipam/pools"), list("/v1/ipam/addresses")]);
      const fingerprint = JSON.stringify([pools, allocations]);
      if (fingerprint === lastFingerprint) {
        return;
      }
      lastFingerprint = fingerprint;
      render(poolTable, table("Address pools", ["Pool", "Size", "Leased", "Reserved", "In cooldown", "Actions"],
        pools.map((pool) => [copyable(pool.pool), sortBy(pool.size, pool.size > 1e15 ? Number(pool.size).toExponential(1) : String(pool.size)), String(pool.leased), String(pool.reserved), String(pool.cooldown),
          context.isAdmin && pools.length > 1 && pool.leased + pool.reserved === 0 ? button("Remove", pool.pool, () => removePool(pool, context), "danger") : ""]),
        "No address pools."));
      render(addressTable, table(`${allocations.length} addresses leased, reserved or in cooldown`,
        ["Address", "State", "Node", "Reserved for", "Available", "Actions"],
        allocations.map((allocation) => [() => copyable(allocation.address), () => status(allocation.state), () => allocation.node && nodeLink(allocation.name ?? allocation.node, allocation.node), allocation.reservedFor === GATEWAYS ? "The gateways" : allocation.reservedFor ?? allocation.token ?? "",
          allocation.usableFrom ? relativeTime(allocation.usableFrom) : "",
          () => releaseButton(allocation, context)]),
        "No addresses in use."));
    },
  };
}
