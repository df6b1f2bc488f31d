// Devices view: WireGuard clients without an agent.
import { byName, get, list, mutate } from "./api.js";
import { copyable } from "./clipboard.js";
import { checkbox, count, el, field, input, nodeLink, relativeTime, render, splitList, status } from "./dom.js";
import { deviceForm, exitNodeOption, showConfig } from "./enroll.js";
import { actionButtons, ownerLink, transfer } from "./nodes.js";
import { isHub } from "./pairs.js";
import { table } from "./table.js";

export const title = "Devices";
export const description = "Phones and laptops that connect through a gateway with a standard WireGuard app.";

const ANY_PLATFORM = { steps: "Scan the QR code with the WireGuard app, or download and import the file.", scans: true };

/** Until gateways are set, the first device makes the managers the gateways. */
function offersExitNode(nodes, { settings, nodes: names }) {
  const gateways = nodes.filter((node) => (settings ? names.includes(node.name) : node.role === "mgmt" && isHub(node)));
  return gateways.length > 0 && gateways.every((node) => node.routes?.some((route) => route.endsWith("/0")));
}

function addDeviceCard(exitOption, context) {
  const result = el("div", { class: "stack", "aria-live": "polite" });
  const fields = [
    field("Tags (comma-separated)", input("tags")),
    field("Expiry in days (default: never)", input("days", { type: "number", min: "1" })),
    checkbox("ipv4", "IPv4 only (for routers that reject IPv6)")];
  return el("section", { class: "card stack" }, deviceForm("Reception iPad", exitOption, fields, async (device, values) => {
    const created = await mutate("POST", "/v1/devices", {
      ...device,
      ipv4Only: values.ipv4 === "on",
      tags: splitList(values.tags),
      ttlSeconds: values.days ? Number(values.days) * 86_400 : undefined,
    });
    showConfig(result, created, ANY_PLATFORM, created.config.warnings);
    context.refresh();
  }), result);
}

export function mount(container, context) {
  const rows = el("div", {});
  const exitOption = exitNodeOption();
  render(container, context.canWrite && addDeviceCard(exitOption, context), rows);
  return {
    async update() {
      const [nodes, gateways] = await Promise.all([list("/v1/nodes"), get("/v1/gateways")]);
      const devices = nodes.filter((node) => node.device).sort(byName);
      exitOption.hidden = !offersExitNode(nodes, gateways);
      render(rows, table(count(devices.length, "device"),
        ["Name", "Status", "Owner", "Address", "Gateway", "Handshake", "Transfer", "Expires", "Actions"],
        devices.map((node) => [
          () => nodeLink(node.name, node.id), status(node.status), () => ownerLink(node) ?? "–", () => copyable(node.addresses[0]), node.device.gateway ? nodeLink(node.device.gateway) : "–", relativeTime(node.lastSeen),
          () => transfer(node.device), relativeTime(node.owner?.expires ?? node.device.expires), () => actionButtons(node, context, { compact: true }),
        ]), "No devices."));
    },
  };
}
