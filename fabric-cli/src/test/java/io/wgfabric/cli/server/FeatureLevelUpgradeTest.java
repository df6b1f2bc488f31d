package io.wgfabric.cli.server;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.nodes.ManagerEndpoints;
import io.wgfabric.cli.CapturedCliResult;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.log.RaftLogMetricsListener;
import io.wgfabric.core.internal.log.ReplicatedLogException;
import io.wgfabric.core.internal.machine.CommandCodec;
import io.wgfabric.core.internal.managers.ManagerCommands.RaiseFeatureLevel;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.core.internal.state.CommandEnvelope;
import io.wgfabric.jgroups.internal.raft.Proposal;
import io.wgfabric.jgroups.internal.storage.DurableLog;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.ManagerDependencies;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.storage.DataDirectory;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import io.wgfabric.protocol.internal.storage.NodeDataFileName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests rolling upgrades of managers. An outdated manager must report an error instead of taking part. */
@Timeout(120)
@Tag("slow")
class FeatureLevelUpgradeTest extends ClusterTestBase {
    private static final int NEXT = FeatureLevels.LATEST + 1;

    private final ManagerDependencies oldVersion = TestCluster.environment();
    private final ManagerDependencies nextVersion = oldVersion.withFeatureLevel(NEXT);

    private static void awaitUpgraded(ManagerServer server) {
        await().until(() -> server.fabric().log().status().connected().size() == 3);
        // Wait longer than the command timeout, after which the manager resubmits its feature level.
        await().atMost(FabricStateReplica.TIMEOUT.multipliedBy(3))
                .until(() -> Objects.requireNonNull(server.self().services()).maxFeatureLevel() == NEXT);
    }

    @Test
    void newClusterStartsAtLatestLevel() throws Exception {
        assertEquals(FeatureLevels.LATEST, featureLevel(cluster.init("m1")));
    }

    @Test
    void levelRisesOnlyAfterAllManagersUpgrade() throws Exception {
        ManagerServer first = cluster.init("m1", oldVersion);
        String token = TestCluster.issueToken(first, NodeRole.MGMT, 4);
        List<ManagerServer> servers = new ArrayList<>(
                List.of(first, cluster.join("m2", token, oldVersion), cluster.join("m3", token, oldVersion)));
        assertEquals(FeatureLevels.LATEST, featureLevel(first));

        for (int i = 0; i < 3; i++) {
            assertEquals(
                    FeatureLevels.LATEST, featureLevel(servers.get(2)), "feature level before upgrading m" + (i + 1));
            servers.get(i).close();
            ManagerServer upgraded = cluster.run("m" + (i + 1), nextVersion);
            servers.set(i, upgraded);
            awaitUpgraded(upgraded);
        }

        for (ManagerServer server : servers) {
            await().until(() -> featureLevel(server) == NEXT);
        }
        ManagerServer manager = servers.get(0);
        assertTrue(view(manager).audit().stream()
                .anyMatch(entry -> entry.action().equals("raise-feature-level")
                        && entry.outcome().equals("accepted")
                        && entry.actor().kind() == Actor.Kind.SYSTEM));

        ControlPlaneException error =
                assertThrows(ControlPlaneException.class, () -> cluster.join("m4", token, oldVersion));
        assertEquals("level-too-low", error.slug());
        assertFalse(Files.exists(cluster.dataDirectory("m4")));
        assertEquals(2, view(manager).tokens().iterator().next().used());

        servers.get(2).close();
        assertFailure(IOException.class, "software is too old", () -> runOldVersion("m3"));
    }

    /** Starts a manager that simulates an old software version. Log failures become IOExceptions. */
    private void runOldVersion(String name) throws IOException {
        try {
            cluster.run(name, oldVersion);
        } catch (ReplicatedLogException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    @Test
    void missingFormatFileFailsStartupAndStaysUnchanged() throws Exception {
        cluster.init("m1").close();
        Path data = cluster.dataDirectory("m1");
        Path marker = NodeDataFileName.FORMAT.in(DataDirectory.nodeDirectory(data));
        Path aside = Files.move(marker, data.resolveSibling("format.json"));

        CapturedCliResult result = CapturedCliResult.executeIn(data, "server", "run");

        assertExitCode(1, result);
        assertEquals(1, result.err().strip().lines().count(), result.err());
        assertTrue(result.err().contains("format.json is missing"), result.err());
        Files.move(aside, marker);
        assertEquals(1, view(cluster.run("m1")).nodes().size());
    }

    @Test
    void unknownCommandInLogFailsStartup() throws Exception {
        ManagerServer server = cluster.init("m1");
        Node self = server.self();
        ManagerEndpoints services = Objects.requireNonNull(self.services());
        assertEquals(FeatureLevels.LATEST, services.maxFeatureLevel());
        server.close();
        IdentityStore.Identity identity =
                new IdentityStore(DataDirectory.nodeDirectory(cluster.dataDirectory("m1"))).identity();
        appendUnknownCommand(cluster.dataDirectory("m1").resolve("raft"), identity);

        CapturedCliResult result = CapturedCliResult.executeIn(cluster.dataDirectory("m1"), "server", "run");

        assertExitCode(1, result);
        String text = result.err().strip();
        assertEquals(1, text.lines().count(), text);
        assertTrue(text.contains("software is too old") && text.contains("'fold-space/3'"), text);
    }

    private static void appendUnknownCommand(Path raft, IdentityStore.Identity owner) throws IOException {
        DurableLog log = DurableLog.open(
                raft, owner.cluster().text(), owner.node().text(), () -> RaftLogMetricsListener.NONE, failure -> {});
        log.prepareForWriting();
        try {
            Command command = new RaiseFeatureLevel(NEXT);
            byte[] known = CommandCodec.encode(new CommandEnvelope(
                    Instant.EPOCH,
                    Instant.EPOCH,
                    owner.node().text(),
                    Actor.system("newer"),
                    new RequestId("newer"),
                    command));
            byte[] unknown = new String(known, StandardCharsets.UTF_8)
                    .replace("raise-feature-level/1", "fold-space/3")
                    .getBytes(StandardCharsets.UTF_8);
            byte[] proposal = new Proposal(Proposal.Kind.COMMAND, log.currentTerm(), 0, 0, unknown).encode();
            var entries = LogEntries.create(new LogEntry(log.currentTerm(), proposal));
            log.commitIndex(log.append(log.lastAppended() + 1, entries));
        } finally {
            log.release();
        }
    }
}
