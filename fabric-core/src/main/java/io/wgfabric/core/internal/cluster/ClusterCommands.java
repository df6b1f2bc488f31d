package io.wgfabric.core.internal.cluster;

import static io.wgfabric.core.internal.state.CommandDefinition.define;
import static io.wgfabric.core.internal.state.PermissionRequirement.admins;
import static io.wgfabric.core.internal.state.PermissionRequirement.anyRole;
import static io.wgfabric.core.internal.state.PermissionRequirement.system;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.ipam.IpamCommands.AddPool;
import io.wgfabric.core.internal.state.AuditClass;
import io.wgfabric.core.internal.state.CommandDefinition;
import io.wgfabric.core.internal.state.CommandHandlerResult;
import io.wgfabric.core.internal.state.PermissionRequirement.Option;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;

/** The commands for the cluster as a whole. */
public final class ClusterCommands {
    public static final List<CommandDefinition<?>> DEFINITIONS = List.of(
            define("bootstrap-cluster/1", BootstrapCluster.class)
                    .permission(c -> system(c.cluster()).with(Option.BEFORE_BOOTSTRAP))
                    .noTags()
                    .tenantOfSubject()
                    .noPrecondition()
                    .audit(AuditClass.MAIN)
                    .handler(ClusterLifecycleHandler::bootstrap),
            define("set-time/1", SetTime.class)
                    .permission(_ -> admins("time"))
                    .noTags()
                    .tenantOfSubject()
                    .noPrecondition()
                    .audit(AuditClass.MAIN)
                    .envelopeHandler((tx, envelope, _) -> ClusterLifecycleHandler.setTime(tx, envelope)),
            define("download-backup/1", DownloadBackup.class)
                    .permission(_ -> anyRole("backup"))
                    .noTags()
                    .tenantOfSubject()
                    .noPrecondition()
                    .audit(AuditClass.MAIN)
                    .handler((_, _) -> CommandHandlerResult.accepted("backup")));

    private ClusterCommands() {}

    /**
     * Creates the cluster. This is the first command in every log.
     *
     * @param featureLevel the initial feature level
     * @param pools the initial address pools; {@link AddPool} adds more
     * @param caCertificate the DER-encoded CA certificate
     * @param secrets the cluster's sealed private keys by name
     * @param publicKeys the public keys by name, each a DER-encoded X.509 SubjectPublicKeyInfo or certificate
     */
    public record BootstrapCluster(
            ClusterId cluster,
            int featureLevel,
            List<Prefix> pools,
            Bytes caCertificate,
            SortedMap<String, Bytes> secrets,
            SortedMap<String, Bytes> publicKeys,
            Operator admin)
            implements Command {
        public BootstrapCluster {
            Objects.requireNonNull(cluster);
            Objects.requireNonNull(pools);
            Objects.requireNonNull(caCertificate);
            Objects.requireNonNull(secrets);
            Objects.requireNonNull(publicKeys);
            Objects.requireNonNull(admin);
        }

        @Override
        public boolean startsEpoch() {
            return true;
        }
    }

    /**
     * Corrects the cluster-wide clock that is used for expiry. It is set to match the managers' clocks and may move
     * backward. Anything that a wrong clock dated in the future is moved to the present and keeps its duration.
     */
    public record SetTime() implements Command {}

    /** Adds an audit entry for a backup that the actor downloads. */
    public record DownloadBackup() implements Command {}
}
