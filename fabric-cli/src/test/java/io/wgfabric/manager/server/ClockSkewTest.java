package io.wgfabric.manager.server;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Command;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.Rejection;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.common.Role;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.Token;
import io.wgfabric.cli.FabricCommand;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.codec.JsonRecordCodec;
import io.wgfabric.core.crypto.SecretCipher;
import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.core.manager.ClusterKeyring;
import io.wgfabric.core.presence.ClusterClock;
import io.wgfabric.core.state.FeatureLevels;
import io.wgfabric.core.state.InternalCommand;
import io.wgfabric.core.storage.IdentityStore;
import io.wgfabric.javalin.http.RestServer;
import io.wgfabric.manager.storage.DataDirectory;
import io.wgfabric.manager.storage.PassphraseProvider;
import io.wgfabric.manager.storage.SealingKeyFile;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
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
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests a cluster of real managers in which one manager's clock is wrong. */
@Timeout(600)
@Tag("integration")
class ClockSkewTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration FIFTY_YEARS = Duration.ofDays(50 * 365);
    private static final List<Duration> SKEWS = List.of(
            Duration.ofSeconds(61),
            Duration.ofDays(2),
            FIFTY_YEARS,
            Duration.ofSeconds(-61),
            Duration.ofDays(-2),
            FIFTY_YEARS.negated());

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path root;

    /** The system clock plus an adjustable offset. */
    private static final class OffsetClock implements InstantSource {
        private volatile Duration offset = Duration.ZERO;

        @Override
        public Instant instant() {
            return Instant.now().plus(offset);
        }
    }

    private static ServerEnvironment environment(InstantSource clock) {
        ServerEnvironment defaults = TestCluster.environment();
        // With this lifetime, a new certificate appears due for renewal to a clock that is two days ahead.
        return new ServerEnvironment(
                        RestServer.FRONTEND,
                        defaults.logFactory(),
                        defaults.agentLauncher(),
                        clock,
                        defaults.progress())
                .withCertificateLifetime(Duration.ofDays(3));
    }

    private static Outcome submit(ManagerServer server, String requestId, Command command) {
        return server.fabric()
                .submit(Actor.system("test"), new RequestId(requestId), command)
                .toCompletableFuture()
                .join();
    }

    private static void assertUnaffected(FabricView view, NodeId quarantined, @Nullable Instant quarantineEnd) {
        Duration timeError = Duration.between(Instant.now(), view.time()).abs();
        assertTrue(
                timeError.compareTo(Duration.ofSeconds(30)) < 0,
                "cluster time should be close to real time, but is " + view.time());
        Node node = view.node(quarantined).orElseThrow();
        assertTrue(node.isQuarantined());
        assertEquals(quarantineEnd, node.status().until());
        view.tokens().forEach(token -> assertEquals(Token.State.VALID, token.stateAt(view.time())));
    }

    private JsonNode runCli(String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int status = FabricCommand.commandLine()
                .setOut(new PrintWriter(out, true))
                .setErr(new PrintWriter(err, true))
                .execute(arguments);
        assertEquals(0, status, err.toString());
        return Json.mapper().readTree(out.toString());
    }

    private JsonNode timeStatus(String manager) {
        return runCli("status", "-o", "json", "--data", root.resolve(manager).toString())
                .path("time");
    }

    @Test
    void skewOnOneManagerDoesNotAffectCluster() throws Exception {
        OffsetClock clock = new OffsetClock();
        try (TestCluster cluster = new TestCluster(root)) {
            ManagerServer first = cluster.init("m1", environment(InstantSource.system()));
            ManagerServer second = cluster.join(
                    "m2", TestCluster.issueToken(first, Role.MGMT, 0), environment(InstantSource.system()));
            ManagerServer third = cluster.join("m3", TestCluster.issueToken(first, Role.MGMT, 0), environment(clock));
            await().atMost(TIMEOUT)
                    .until(() -> first.fabric().view().cluster().orElseThrow().level() == FeatureLevels.LATEST);
            NodeId peer = TestPeer.join(root.resolve("p1"), TestCluster.issueToken(first, Role.PEER, 0))
                    .id();
            submit(first, "cut", new Command.QuarantineNode(peer, "lost", Duration.ofHours(2)))
                    .orThrow();
            Instant quarantineEnd =
                    first.fabric().view().node(peer).orElseThrow().status().until();
            await().atMost(TIMEOUT)
                    .until(() -> third.fabric().clock().clusterTime().isPresent());

            for (Duration skew : SKEWS) {
                clock.offset = skew;
                Command command = new InternalCommand.UpdateNode(
                        peer, first.fabric().view().node(peer).orElseThrow().endpoints(), null);
                Outcome outcome = submit(third, "jumped" + skew, command);
                assertEquals(
                        outcome,
                        submit(second, "jumped" + skew, command),
                        "a retry should return the original outcome");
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
            assertUnaffected(first.fabric().view(), peer, quarantineEnd);

            clock.offset = FIFTY_YEARS;
            CompletableFuture<ManagerServer> restart = CompletableFuture.supplyAsync(() -> {
                try {
                    return cluster.run("m3", environment(clock));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
            await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .until(() -> notBefore(nodeDirectory).isAfter(Instant.now()));
            submit(first, "meanwhile", new InternalCommand.RecordRefusal("test", Rejection.Reason.INVALID, 1))
                    .orThrow();
            assertUnaffected(first.fabric().view(), peer, quarantineEnd);

            clock.offset = Duration.ZERO;
            restart.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            assertTrue(
                    notBefore(nodeDirectory).isBefore(Instant.now()),
                    "the manager should reissue its certificate once its clock is corrected");
        }
    }

    /**
     * Verifies that a certificate that is valid under two disagreeing clocks is not renewed. Either clock could be
     * wrong.
     */
    @Test
    void doesNotRenewValidCertificateWithoutClockMajority() throws Exception {
        try (TestCluster cluster = new TestCluster(root)) {
            ManagerServer manager = cluster.init("m1", environment(InstantSource.system()));
            IdentityStore store = new IdentityStore(DataDirectory.nodeDirectory(root.resolve("m1")));
            byte[] sealingKey = SealingKeyFile.open(root.resolve("m1").resolve("sealing.key"), PassphraseProvider.NONE)
                    .sealingKey();
            ClusterKeyring keyring =
                    ClusterKeyring.open(manager.fabric().view(), new SecretCipher(sealingKey), Duration.ofDays(3));
            Instant notBefore = notBefore(store.directory().path());
            OffsetClock localClock = new OffsetClock();
            SortedSet<String> voters = new TreeSet<>(List.of("m1", "m2", "m3"));
            ClusterClock clock = new ClusterClock(
                    localClock,
                    InstantSource.system(),
                    () -> new RaftMemberStatus("m1", RaftMemberStatus.Role.FOLLOWER, "m2", 1, 1, 1, voters, voters),
                    datagram -> {});
            ManagerCertificateRenewer renewer =
                    new ManagerCertificateRenewer(store, ManagerCredentials.of(store), clock);

            localClock.offset = Duration.ofDays(2);
            renewer.renewIfNeeded(manager.fabric().view(), keyring);
            clock.receive("m2", JsonRecordCodec.write(new ClusterClock.ClockMessage(Instant.now(), null)));
            renewer.renewIfNeeded(manager.fabric().view(), keyring);
            assertEquals(notBefore, notBefore(store.directory().path()));

            localClock.offset = Duration.ofDays(4);
            renewer.renewIfNeeded(manager.fabric().view(), keyring);
            assertTrue(
                    notBefore(store.directory().path()).isAfter(Instant.now()),
                    "an expired certificate should be renewed even with an unconfirmed clock");
        }
    }

    private static Instant notBefore(Path nodeDirectory) throws IOException {
        X509Certificate certificate = new IdentityStore(nodeDirectory).certificate();
        return certificate.getNotBefore().toInstant();
    }

    /**
     * Verifies that {@code fabric time set} corrects a wrong cluster-wide time. A single manager has no other clock to
     * compare with, but the error can still be detected.
     */
    @Test
    void timeSetCommandCorrectsClusterTime() throws Exception {
        OffsetClock clock = new OffsetClock();
        try (TestCluster cluster = new TestCluster(root)) {
            ManagerServer manager = cluster.init("m1", environment(clock));
            String dataDirectory = root.resolve("m1").toString();
            TestCluster.issueToken(manager, Role.PEER, 1);
            clock.offset = Duration.ofDays(2);
            submit(manager, "ahead", new InternalCommand.RecordRefusal("test", Rejection.Reason.INVALID, 1))
                    .orThrow();
            clock.offset = Duration.ZERO;
            assertEquals(
                    "expired",
                    runCli("token", "list", "-o", "json", "--data", dataDirectory)
                            .get(0)
                            .path("state")
                            .asString());
            assertTrue(timeStatus("m1").path("trouble").asString().endsWith("fabric time set"));

            runCli("time", "set", "-o", "json", "--data", dataDirectory);

            assertEquals(
                    "valid",
                    runCli("token", "list", "-o", "json", "--data", dataDirectory)
                            .get(0)
                            .path("state")
                            .asString());
            assertTrue(timeStatus("m1").path("trouble").isMissingNode());
            assertTrue(manager.fabric().view().audit().stream()
                    .anyMatch(entry -> entry.action().equals("set-time")));
        }
    }
}
