package io.wgfabric.core.internal.mesh;

import static io.wgfabric.core.internal.state.CommandDefinition.define;
import static io.wgfabric.core.internal.state.PermissionRequirement.admins;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.internal.state.PresharedKeyState;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.state.AuditClass;
import io.wgfabric.core.internal.state.CommandDefinition;
import io.wgfabric.core.internal.state.EntityTags;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The commands for the mesh settings. */
public final class MeshCommands {
    public static final List<CommandDefinition<?>> DEFINITIONS = List.of(
            define("set-mesh-settings/1", SetMeshSettings.class)
                    .permission(_ -> admins("mesh"))
                    .noTags()
                    .tenantOfSubject()
                    .precondition((tx, c) -> EntityTags.checkMeshSettings(tx, c.ifMatch()))
                    .audit(AuditClass.MAIN)
                    .handler(MeshSettingsHandler::set),
            define("set-preshared-keys/1", SetPresharedKeys.class)
                    .permission(_ -> admins("preshared-keys"))
                    .noTags()
                    .tenantOfSubject()
                    .noPrecondition()
                    .audit(AuditClass.MAIN)
                    .handler(PresharedKeyHandler::set));

    private MeshCommands() {}

    /**
     * Replaces the mesh settings. Rejected if the hub topology is requested and no active node is a hub.
     */
    public record SetMeshSettings(
            MeshSettings settings, @Nullable String ifMatch) implements Command {
        public SetMeshSettings(MeshSettings settings) {
            this(settings, null);
        }

        public SetMeshSettings {
            Objects.requireNonNull(settings);
        }
    }

    /**
     * Enables or disables WireGuard pre-shared keys (PSKs). Enabling them sets a new cluster secret; see {@link
     * PresharedKeyState}. Has no effect if they are already in the requested state.
     *
     * @param generation to enable, the current generation plus one; to disable, the current generation
     * @param sealingGeneration the generation of the sealing key that encrypts {@code secret}
     * @param secret the sealed secret; null to disable PSKs
     */
    public record SetPresharedKeys(
            int generation, int sealingGeneration, @Nullable Bytes secret) implements Command {}
}
