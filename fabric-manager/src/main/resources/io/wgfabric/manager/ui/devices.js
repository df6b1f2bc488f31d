// Adds and lists nodes without an agent. The holder of a token adds his own device here too, without signing in.
import { byName, change, list } from "./api.js";
import { attempt } from "./dialog.js";
import { button, bytes, checkbox, download, el, field, form, input, items, moment, mono, qr, show, status, table } from "./dom.js";
import { actions } from "./nodes.js";

export const title = "Devices";

/** Saves the file under a new name each time: WireGuard refuses "phone (1).conf", which a browser would make. */
const save = (added) => download(added.fileName.replace(".", `-${crypto.randomUUID().slice(0, 3)}.`), added.file);

/** Shows the file, which can be read this one time only. */
function reveal(place, added) {
  show(place,
    el("p", {}, `Scan the code with the WireGuard app of ${added.config.name}, or download the file and import it there. `,
      "It has the only copy of the private key.", added.pending ? " It works once an operator has approved the device." : ""),
    qr(added.qr, `The file of ${added.config.name}`) ?? el("p", {}, "This file is too long for a QR code."),
    button("Download", "download", () => save(added), "main"), " ",
    button("Done", "done", () => place.replaceChildren()));
  place.querySelector("button").focus();
}

/** @param send gets the device that is asked for, and all answers of the form */
function creation(fields, send) {
  const result = el("div", { "aria-live": "polite" });
  const all = [field("Name", input("name", { required: true, maxlength: "63", placeholder: "phone-1" })), ...fields, checkbox("exit", "All its traffic")];
  return el("section", { class: "card" }, form("Add device", all, async (wish) => {
    const added = await attempt(() => send({ name: wish.name.trim(), exit: wish.exit === "on" }, wish), "The device is added");
    if (added) {
      reveal(result, added);
    }
  }), result);
}

/** Shows the page that the link of a token leads to. */
export function join(place, token) {
  place.replaceChildren(el("h1", {}, "Add your device"), creation([], (device) => change("POST", "/v1/devices/join", { token, device })));
}

export function open(place, context) {
  const rows = el("div", {});
  if (context.mayAct) {
    const fields = [
      field("Tags, by commas", el("input", { id: "tags", name: "tags" })),
      field("Expires after days (empty: never)", el("input", { id: "days", name: "days", type: "number", min: "1" }))];
    place.append(creation(fields, (device, wish) => change("POST", "/v1/devices", {
      ...device,
      tags: items(wish.tags),
      ttlSeconds: wish.days ? Number(wish.days) * 86_400 : undefined,
    }).finally(context.refresh)), el("h2", {}, "Devices"));
  }
  place.append(rows);
  return {
    async update() {
      const devices = (await list("/v1/nodes")).filter((node) => node.device).sort(byName);
      show(rows, table(`${devices.length} devices`,
        ["Name", "Status", "Address", "Gateway", "Handshake", "Transfer", "Expires", "Actions"],
        devices.map((node) => [
          node.name, status(node.status), mono(node.addresses[0]), node.device.gateway ?? "–", moment(node.lastSeen),
          `↓ ${bytes(node.device.receivedBytes)} ↑ ${bytes(node.device.sentBytes)}`, moment(node.device.expires), actions(node, context),
        ]), "There is no device yet."));
    },
  };
}
