package io.wgfabric.cli.server;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.RaftRole;
import io.wgfabric.api.tokens.TokenInfo;
import io.wgfabric.cli.CapturedCliResult;
import io.wgfabric.core.internal.audit.AuditCommands.RecordRejection;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.keys.ClusterKeyring;
import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.UpdateNode;
import io.wgfabric.core.internal.presence.ClusterClock;
import io.wgfabric.javalin.internal.RestServer;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.ManagerCertificateRenewer;
import io.wgfabric.manager.internal.server.ManagerCredentials;
import io.wgfabric.manager.internal.server.ManagerDependencies;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.server.TestPeer;
import io.wgfabric.manager.internal.storage.DataDirectory;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/** Tests a cluster of real managers in which one manager's clock is wrong. */
@Timeout(600)
@Tag("slow")
class ClockSkewTest extends ClusterTestBase {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration FIFTY_YEARS = Duration.ofDays(50 * 365);
    private static final List<Duration> SKEWS = List.of(
            Duration.ofSeconds(61),
            Duration.ofDays(2),
            FIFTY_YEARS,
            Duration.ofSeconds(-61),
            Duration.ofDays(-2),
            FIFTY_YEARS.negated());

    /** The system clock plus an adjustable offset. */
    private static final class OffsetClock implements InstantSource {
        private volatile Duration offset = Duration.ZERO;

        @Override
        public Instant instant() {
            return Instant.now().plus(offset);
        }
    }

    private static ManagerDependencies environment(InstantSource clock) {
        ManagerDependencies defaults = TestCluster.environment();
        // With this lifetime, a new certificate appears due for renewal to a clock that is two days ahead.
        return new ManagerDependencies(
                        RestServer.FRONTEND,
                        defaults.logFactory(),
                        defaults.agentLauncher(),
                        clock,
                        defaults.progress())
                .withCertificateLifetime(Duration.ofDays(3));
    }

    private static CommandOutcome submit(ManagerServer server, String requestId, Command command) {
        return server.fabric()
                .submit(Actor.system("test"), new RequestId(requestId), command)
                .toCompletableFuture()
                .join();
    }

    private static void assertUnaffected(FabricStateView view, NodeId quarantined, @Nullable Instant quarantineEnd) {
        Duration timeError = Duration.between(Instant.now(), view.time()).abs();
        assertTrue(
                timeError.compareTo(Duration.ofSeconds(30)) < 0,
                "cluster time should be close to real time, but is " + view.time());
        Node node = view.node(quarantined).orElseThrow();
        assertTrue(node.isQuarantined());
        assertEquals(quarantineEnd, node.status().until());
        view.tokens().forEach(token -> assertEquals(TokenInfo.State.VALID, token.stateAt(view.time())));
    }

    private JsonNode runCli(String... arguments) {
        String[] asJson = CapturedCliResult.concat(arguments, "-o", "json");
        CapturedCliResult result = CapturedCliResult.executeIn(root.resolve("m1"), asJson);
        assertExitCode(0, result);
        return result.json();
    }

    @Test
    void skewOnOneManagerDoesNotAffectCluster() throws Exception {
        OffsetClock clock = new OffsetClock();
        ManagerServer first = cluster.init("m1", environment(InstantSource.system()));
        ManagerServer second = cluster.join(
                "m2", TestCluster.issueToken(first, NodeRole.MGMT, 0), environment(InstantSource.system()));
        ManagerServer third = cluster.join("m3", TestCluster.issueToken(first, NodeRole.MGMT, 0), environment(clock));
        NodeId peer = TestPeer.join(root.resolve("p1"), TestCluster.issueToken(first, NodeRole.PEER, 0))
                .id();
        submit(first, "cut", new QuarantineNode(peer, "lost", Duration.ofHours(2)))
                .orThrow();
        Instant quarantineEnd = view(first).node(peer).orElseThrow().status().until();
        await().atMost(TIMEOUT).until(() -> third.fabric().clock().clusterTime().isPresent());

        for (Duration skew : SKEWS) {
            clock.offset = skew;
            Command command =
                    new UpdateNode(peer, view(first).node(peer).orElseThrow().endpoints(), null);
            CommandOutcome outcome = submit(third, "jumped" + skew, command);
            assertEquals(
                    outcome, submit(second, "jumped" + skew, command), "a retry should return the original outcome");
            for (ManagerServer server : List.of(first, second, third)) {
                assertUnaffected(
                        server.fabric().freshView().toCompletableFuture().join(), peer, quarantineEnd);
            }
            Duration measuredSkew = third.fabric().clock().skew().orElseThrow();
            assertTrue(
                    measuredSkew.minus(skew).abs().compareTo(Duration.ofSeconds(5)) < 0,
                    "the manager should detect its clock skew, but measured " + measuredSkew);
            assertTrue(first.fabric().clock().skew().orElseThrow().abs().compareTo(Duration.ofSeconds(5)) < 0);
        }
        clock.offset = Duration.ZERO;
        third.close();

        Path nodeDirectory = DataDirectory.nodeDirectory(root.resolve("m3"));
        clock.offset = Duration.ofDays(2);
        cluster.run("m3", environment(clock)).close();
        assertTrue(
                notBefore(nodeDirectory).isBefore(Instant.now()),
                "the manager should not renew its certificate based on an unconfirmed clock");
        assertUnaffected(view(first), peer, quarantineEnd);

        clock.offset = FIFTY_YEARS;
        CompletableFuture<ManagerServer> restart =
                CompletableFuture.supplyAsync(unchecked(() -> cluster.run("m3", environment(clock))));
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .until(() -> notBefore(nodeDirectory).isAfter(Instant.now()));
        submit(first, "meanwhile", new RecordRejection("test", ProblemType.INVALID, 1))
                .orThrow();
        assertUnaffected(view(first), peer, quarantineEnd);

        clock.offset = Duration.ZERO;
        restart.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        assertTrue(
                notBefore(nodeDirectory).isBefore(Instant.now()),
                "the manager should reissue its certificate once its clock is corrected");
    }

    /**
     * Tests certificate renewal while two managers' clocks disagree. Either clock could be wrong, so a certificate that
     * is valid under both is kept.
     */
    @Test
    void doesNotRenewValidCertificateWithoutClockMajority() throws Exception {
        ManagerServer manager = cluster.init("m1", environment(InstantSource.system()));
        IdentityStore store = new IdentityStore(DataDirectory.nodeDirectory(root.resolve("m1")));
        byte[] sealingKey = cluster.sealingKey("m1");
        ClusterKeyring keyring = ClusterKeyring.open(view(manager), new SecretCipher(sealingKey), Duration.ofDays(3));
        Instant notBefore = notBefore(store.directory().path());
        OffsetClock localClock = new OffsetClock();
        SortedSet<String> voters = new TreeSet<>(List.of("m1", "m2", "m3"));
        ClusterClock clock = new ClusterClock(
                localClock,
                InstantSource.system(),
                () -> new RaftMemberStatus("m1", RaftRole.FOLLOWER, "m2", 1, 1, 1, 1, voters, voters),
                datagram -> {});
        ManagerCertificateRenewer renewer =
                new ManagerCertificateRenewer(store, ManagerCredentials.of(store), clock, manager.settings());

        localClock.offset = Duration.ofDays(2);
        renewer.renewIfNeeded(view(manager), keyring);
        clock.receive("m2", Json.write(new ClusterClock.ClockMessage(Instant.now(), null)));
        renewer.renewIfNeeded(view(manager), keyring);
        assertEquals(notBefore, notBefore(store.directory().path()));

        localClock.offset = Duration.ofDays(4);
        renewer.renewIfNeeded(view(manager), keyring);
        assertTrue(
                notBefore(store.directory().path()).isAfter(Instant.now()),
                "an expired certificate should be renewed even with an unconfirmed clock");
    }

    private static Instant notBefore(Path nodeDirectory) throws IOException {
        return new IdentityStore(nodeDirectory).certificate().getNotBefore().toInstant();
    }

    @Test
    void timeSetCommandCorrectsClusterTime() throws Exception {
        OffsetClock clock = new OffsetClock();
        ManagerServer manager = cluster.init("m1", environment(clock));
        TestCluster.issueToken(manager, NodeRole.PEER, 1);
        clock.offset = Duration.ofDays(2);
        submit(manager, "ahead", new RecordRejection("test", ProblemType.INVALID, 1))
                .orThrow();
        clock.offset = Duration.ZERO;
        assertEquals("expired", runCli("token", "list").at("/0/state").asString());
        assertEquals("reset-time", runCli("status").at("/time/remedy/action").asString());

        runCli("time", "set");

        assertEquals("valid", runCli("token", "list").at("/0/state").asString());
        assertTrue(runCli("status").at("/time/warning").isMissingNode());
        assertTrue(
                view(manager).audit().stream().anyMatch(entry -> entry.action().equals("set-time")));
    }
}
