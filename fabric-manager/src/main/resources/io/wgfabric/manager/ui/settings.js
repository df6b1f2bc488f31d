// The settings of the mesh, the backup, and what the answering manager knows of itself.
import { blob, change, get } from "./api.js";
import { ask, attempt } from "./dialog.js";
import { age, button, checkbox, download, el, facts, field, input, mono, select, show, table } from "./dom.js";

export const title = "Settings";

const DAY = 86_400;

async function changeMesh(context) {
  const mesh = await get("/v1/mesh");
  const days = mesh.rotateEverySeconds ? String(mesh.rotateEverySeconds / DAY) : "";
  const wish = await ask("Change the mesh", "Tunnels that both sides keep are not touched.", "Save", [
    field("Topology", select("topology", [["mesh", "mesh: each with each"], ["hub", "hub: all with the hubs"]], mesh.topology)),
    field("Rotate keys after days (empty: never)", input("days", { type: "number", min: "0", step: "any", value: days })),
    checkbox("preshared", "Pre-shared keys", mesh.presharedKeys)]);
  if (wish) {
    await attempt(async () => {
      await change("PUT", "/v1/mesh", { topology: wish.topology, rotateEverySeconds: Math.round(wish.days * DAY) || undefined });
      if ((wish.preshared === "on") !== mesh.presharedKeys) {
        await change("PUT", "/v1/mesh/preshared-keys", { on: !mesh.presharedKeys });
      }
    }, "It is saved");
    context.refresh();
  }
}

const backUp = () => attempt(
  async () => download(`fabric-${new Date().toISOString().slice(0, 10)}.backup`, await blob("/v1/backup")),
  "The backup is saved. It opens with a manager’s sealing.key alone: keep a copy of that apart from it");

export function open(place, context) {
  if (context.isAdmin) {
    context.tools.append(button("Change the mesh", "mesh", () => changeMesh(context)), button("Download a backup", "backup", backUp, "main"));
  }
  return {
    async update(now) {
      const mesh = await get("/v1/mesh");
      show(place,
        facts([
          ["Topology", mesh.topology],
          ["Keys are rotated", mesh.rotateEverySeconds ? `every ${age(mesh.rotateEverySeconds)}` : "when asked"],
          ["Pre-shared keys", mesh.presharedKeys ? "on" : "off"],
        ]),
        el("h2", {}, "This manager"),
        table(`What ${now.manager.name} knows`, ["What", "Value"], [
          ["Cluster", mono(now.cluster)],
          ["Version", `${now.version}, cluster level ${now.level}, epoch ${now.epoch}`],
          ["Log", `${now.raft.role} in term ${now.raft.term}, committed ${now.raft.committed}, applied ${now.raft.applied}`],
          ["State’s digest", mono(now.digest)],
          ["Pools", mono(now.pools.join(", "))],
        ], ""));
    },
  };
}
