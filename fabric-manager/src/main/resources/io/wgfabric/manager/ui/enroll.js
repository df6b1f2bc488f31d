// Adds a device that runs a standard WireGuard app. Users see this, so it names no settings and no operator's commands.
import { mutate } from "./api.js";
import { copy } from "./clipboard.js";
import { button, checkbox, download, el, field, form, input, mono, qrCode, render } from "./dom.js";

const MAX_LABEL_LENGTH = 63;

const SCAN = "In the WireGuard app, select + and scan the QR code. If this page is open on the device itself, download the file and open it in the app.";

/** For each kind of device: an example of its name, where to get the app, and how to import a configuration. */
const PLATFORMS = {
  "iPhone or iPad": { example: "Bob’s iPhone", app: "the WireGuard app from the App Store", steps: SCAN, scans: true },
  Android: { example: "Bob’s Pixel", app: "the WireGuard app from Google Play", steps: SCAN, scans: true },
  Windows: { example: "Bob’s ThinkPad", app: "WireGuard for Windows from wireguard.com/install", steps: "Download the file. In WireGuard, select “Import tunnel(s) from file”, and then “Activate”." },
  macOS: { example: "Bob’s MacBook", app: "the WireGuard app from the App Store", steps: "Download the file. In WireGuard, select “Import Tunnel(s) from File”, and then “Activate”." },
  Linux: { example: "Bob’s laptop", app: "the package wireguard-tools", steps: "Download the file, and run “wg-quick up” with its path as root." },
};

/** Letters that Unicode does not decompose into an ASCII letter and a mark. */
const TRANSLITERATIONS = { ß: "ss", æ: "ae", œ: "oe", ø: "o", ł: "l", đ: "d", ð: "d", þ: "th", ı: "i" };

/** Derives a node name, which is a DNS label, from any text: “Bob’s iPhone” becomes bobs-iphone. */
function toNodeName(text) {
  const label = [...text.normalize("NFKD").toLowerCase()].map((letter) => TRANSLITERATIONS[letter] ?? letter).join("")
    .replace(/[\p{M}'’‘`]/gu, "").replace(/[^a-z0-9]+/g, "-").replace(/^-|-$/g, "");
  // Resolvers read a number as an IPv4 address.
  return (/^\d*$/.test(label) ? `device-${label}` : label).slice(0, MAX_LABEL_LENGTH).replace(/-$/, "");
}

/** Formats a manager's message, which is a clause, as a sentence. */
export const sentence = (text) => text && `${text[0].toUpperCase()}${text.slice(1)}.`.replace(/\.\.$/, ".");

/** Downloads the file under a unique name, because WireGuard rejects the browser's "phone (1).conf" for a duplicate. */
const downloadConfig = (created) => download(created.fileName.replace(".", `-${crypto.randomUUID().slice(0, 3)}.`), created.file);

/** Displays a new device's configuration. It cannot be retrieved again. */
export function showConfig(container, created, { steps, scans }, warnings = []) {
  render(container,
    el("p", { class: "notice good" }, `${created.config.name} was added.`, created.pending && " It can connect once an administrator approves it."),
    el("p", {}, steps, " Do this now, because the configuration is shown only once."),
    ...warnings.map((warning) => el("p", {}, warning)),
    scans && (qrCode(created.qr, `Configuration for ${created.config.name}`) ?? el("p", {}, "This configuration is too large for a QR code, so download it.")),
    el("div", { class: "buttons" }, button("Download", "download", () => downloadConfig(created), "main"), button("Done", "done", () => container.replaceChildren())));
  container.querySelector("button").focus();
}

/** Creates the checkbox for a full tunnel. It is hidden until the gateways are known to be exit nodes. */
export const exitNodeOption = () => Object.assign(checkbox("exit", "Route all traffic through the tunnel"), { hidden: true });

/** Creates the form that names a device. send is called with the requested device and all form values. */
export function deviceForm(example, exitOption, fields, send) {
  const name = input("name", { required: true, maxlength: "200", placeholder: example });
  const derived = el("p", { class: "soft hint" });
  const errorMessage = el("p", { role: "alert", class: "rejected hint" });
  name.addEventListener("input", () => {
    const label = toNodeName(name.value);
    render(derived, ...(["", label].includes(name.value.trim()) ? [] : ["Name in the network: ", mono(label)]));
  });
  const element = form("Add device", [field("Name", name), ...fields, exitOption], async (values) => {
    const submit = element.querySelector("[type=submit]");
    errorMessage.textContent = "";
    submit.disabled = true;
    try {
      await send({ name: toNodeName(values.name), useExitNode: !exitOption.hidden && values.exit === "on" }, values);
      element.reset();
      render(derived);
    } catch (error) {
      errorMessage.textContent = sentence(error.message);
    } finally {
      submit.disabled = false;
    }
  });
  element.append(derived, errorMessage);
  return element;
}

const agentInstructions = (joinCommand) => [
  el("p", {}, "Install WireGuard Fabric, run this command as root, and open the link that it prints."),
  el("div", {}, el("code", { class: "joinline mono" }, joinCommand), button("Copy", "copy", () => copy(joinCommand)))];

/**
 * Creates the card on which users add their own device.
 * @param enroll called with the requested device; resolves to the manager's response
 * @param joinCommand the command with which a Linux computer joins, if it can run the agent
 */
export function enrollmentCard(enroll, joinCommand) {
  const exitOption = exitNodeOption();
  const instructions = el("div", { class: "stack" });
  const result = el("div", { class: "stack configuration", "aria-live": "polite" });
  const refusal = el("p", { class: "soft" });
  const choices = Object.keys(PLATFORMS).map((name) => el("button", { type: "button", "aria-pressed": "false", on: () => choose(name) }, name));
  const offer = el("div", { class: "stack", hidden: true }, el("div", { class: "buttons", role: "group", "aria-label": "Type of device" }, ...choices), instructions);

  function choose(name) {
    const platform = PLATFORMS[name];
    choices.forEach((choice) => choice.setAttribute("aria-pressed", choice.textContent === name));
    render(instructions, ...(!platform ? [] : name === "Linux" && joinCommand ? agentInstructions(joinCommand) : [
      el("p", {}, `Install ${platform.app}. Then name the device to get its configuration.`),
      deviceForm(platform.example, exitOption, [], async (device) => {
        showConfig(result, await enroll(device), platform);
        choose(null);
      })]));
    instructions.querySelector("input")?.focus();
  }

  return {
    element: el("section", { class: "card stack" }, el("h2", {}, "Add a device"), result, refusal, offer),
    update({ exitNode, addRefusal }) {
      exitOption.hidden = !exitNode;
      offer.hidden = Boolean(addRefusal);
      refusal.textContent = sentence(addRefusal) ?? "";
    },
  };
}

/** Renders the page that an enrollment link opens. */
export async function mountJoinPage(container, token) {
  const card = enrollmentCard((device) => mutate("POST", "/v1/devices/join", { token, device }));
  card.update(await mutate("POST", "/v1/devices/join/preview", { token }).catch((error) => ({ addRefusal: error.message })));
  container.replaceChildren(el("section", { class: "stack account" }, el("h1", {}, "Connect your device"), card.element));
}
