import { byName, list } from "./api.js";
import { button, el, facts, mono, show, status, table } from "./dom.js";
import * as mesh from "./mesh.js";
import { addMachine } from "./tokens.js";
import * as trouble from "./trouble.js";

export const title = "Overview";

export function open(place, context) {
  const wrong = el("div", {});
  const picture = el("div", {});
  const side = el("div", {});
  place.append(wrong, el("div", { class: "overview" }, picture, side));
  const drawing = mesh.open(picture, { pictureOnly: true });
  if (context.mayAct) {
    context.tools.append(
      button("Add a machine", "machine", () => addMachine(context), "main"),
      button("Add a device", "device", () => location.assign("#devices")));
  }
  return {
    async update(now) {
      const nodes = await list("/v1/nodes");
      const machines = nodes.filter((node) => !node.device);
      show(wrong, trouble.section(now, nodes, context));
      show(side,
        facts([
          ["Machines online", `${machines.filter((node) => node.status === "online").length} of ${machines.length}`],
          ["Devices", String(nodes.length - machines.length)],
        ]),
        table("Managers", ["Name", "Role", "Address"],
          [...now.managers].sort(byName).map((manager) => [manager.name, status(manager.role), mono(manager.api)]),
          "There are no managers."),
        now.managers.length < 3 ? el("p", { class: "card soft" }, "With three managers any one of them may fail.") : null);
      await drawing.draw(nodes);
    },
  };
}
