package io.wgfabric.manager.server;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.NodeStore;
import io.wgfabric.api.Actor;
import io.wgfabric.api.Command;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.Rejection;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Role;
import io.wgfabric.api.Token;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.codec.RecordCodec;
import io.wgfabric.core.crypto.Sealer;
import io.wgfabric.core.log.LogStatus;
import io.wgfabric.core.manager.ClusterKeyring;
import io.wgfabric.core.presence.ClusterClock;
import io.wgfabric.core.state.FeatureLevels;
import io.wgfabric.core.state.InternalCommand;
import io.wgfabric.javalin.cli.FabricCommand;
import io.wgfabric.javalin.http.RestServer;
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

/** Tests real managers, one of which has a wrong clock. */
@Timeout(600)
@Tag("integration")
class WrongClockTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final Duration YEARS = Duration.ofDays(50 * 365);
    private static final List<Duration> WRONG = List.of(
            Duration.ofSeconds(61),
            Duration.ofDays(2),
            YEARS,
            Duration.ofSeconds(-61),
            Duration.ofDays(-2),
            YEARS.negated());

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path root;

    /** A clock with the real time, to which a test can add something. */
    private static final class MovedClock implements InstantSource {
        private volatile Duration ahead = Duration.ZERO;

        @Override
        public Instant instant() {
            return Instant.now().plus(ahead);
        }
    }

    private static Environment environment(InstantSource clock) {
        Environment usual = TestCluster.environment();
        // To a clock that is two days ahead, a new certificate with this life seems due to be renewed.
        return new Environment(RestServer.FRONT, usual.replication(), usual.mesh(), clock, usual.progress())
                .withCertificateLife(Duration.ofDays(3));
    }

    private static Outcome submit(FabricServer server, String request, Command command) {
        return server.fabric()
                .submit(Actor.system("test"), new RequestId(request), command)
                .toCompletableFuture()
                .join();
    }

    private static void assertRight(FabricView view, NodeId cutOff, @Nullable Instant until) {
        Duration off = Duration.between(Instant.now(), view.time()).abs();
        assertTrue(off.compareTo(Duration.ofSeconds(30)) < 0, "the cluster's time is " + view.time());
        Node node = view.node(cutOff).orElseThrow();
        assertTrue(node.isQuarantined());
        assertEquals(until, node.status().until());
        view.tokens().forEach(token -> assertEquals(Token.State.VALID, token.stateAt(view.time())));
    }

    private JsonNode command(String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int status = FabricCommand.commandLine()
                .setOut(new PrintWriter(out, true))
                .setErr(new PrintWriter(err, true))
                .execute(arguments);
        assertEquals(0, status, err.toString());
        return Json.mapper().readTree(out.toString());
    }

    private JsonNode timeAt(String manager) {
        return command("status", "-o", "json", "--data", root.resolve(manager).toString())
                .path("time");
    }

    @Test
    void clockOfOneChangesNothingForTheOthers_whetherItJumpsOrIsWrongAtTheStart() throws Exception {
        MovedClock clock = new MovedClock();
        try (TestCluster cluster = new TestCluster(root)) {
            FabricServer first = cluster.init("m1", environment(InstantSource.system()));
            FabricServer second =
                    cluster.join("m2", TestCluster.token(first, Role.MGMT, 0), environment(InstantSource.system()));
            FabricServer third = cluster.join("m3", TestCluster.token(first, Role.MGMT, 0), environment(clock));
            await().atMost(PATIENCE)
                    .until(() -> first.fabric().view().cluster().orElseThrow().level() == FeatureLevels.LATEST);
            NodeId peer = TestPeer.join(root.resolve("p1"), TestCluster.token(first, Role.PEER, 0))
                    .id();
            submit(first, "cut", new Command.QuarantineNode(peer, "lost", Duration.ofHours(2)))
                    .orThrow();
            Instant until =
                    first.fabric().view().node(peer).orElseThrow().status().until();
            await().atMost(PATIENCE)
                    .until(() -> third.fabric().clock().clusterTime().isPresent());

            for (Duration wrong : WRONG) {
                clock.ahead = wrong;
                Command asked = new InternalCommand.UpdateNode(
                        peer, first.fabric().view().node(peer).orElseThrow().endpoints(), null);
                Outcome answer = submit(third, "jumped" + wrong, asked);
                assertEquals(answer, submit(second, "jumped" + wrong, asked), "a repeat gets the first answer");
                for (FabricServer server : List.of(first, second, third)) {
                    assertRight(
                            server.fabric().freshView().toCompletableFuture().join(), peer, until);
                }
                Duration ahead = third.fabric().clock().skew().orElseThrow();
                assertTrue(ahead.minus(wrong).abs().compareTo(Duration.ofSeconds(5)) < 0, "it knows: " + ahead);
                assertTrue(first.fabric().clock().skew().orElseThrow().abs().compareTo(Duration.ofSeconds(5)) < 0);
            }
            clock.ahead = Duration.ZERO;
            third.close();

            Path node = DataFolder.nodeFolder(root.resolve("m3"));
            clock.ahead = Duration.ofDays(2);
            cluster.run("m3", environment(clock)).close();
            assertTrue(begins(node).isBefore(Instant.now()), "it renews nothing by a clock that it has not compared");
            assertRight(first.fabric().view(), peer, until);

            clock.ahead = YEARS;
            CompletableFuture<FabricServer> back = CompletableFuture.supplyAsync(() -> {
                try {
                    return cluster.run("m3", environment(clock));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
            await().atMost(PATIENCE).ignoreExceptions().until(() -> begins(node).isAfter(Instant.now()));
            submit(first, "meanwhile", new InternalCommand.RecordRefusal("test", Rejection.Reason.INVALID, 1))
                    .orThrow();
            assertRight(first.fabric().view(), peer, until);

            clock.ahead = Duration.ZERO;
            back.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
            assertTrue(begins(node).isBefore(Instant.now()), "it issued itself another one");
        }
    }

    /** If two clocks differ, nobody can say which one is wrong, so a certificate that is valid by both is kept. */
    @Test
    void clockThatOnlyOneOtherContradictsRenewsNothing() throws Exception {
        try (TestCluster cluster = new TestCluster(root)) {
            FabricServer only = cluster.init("m1", environment(InstantSource.system()));
            NodeStore store = new NodeStore(DataFolder.nodeFolder(root.resolve("m1")));
            byte[] sealing = SealingKeyFile.open(root.resolve("m1").resolve("sealing.key"), Passphrase.NONE)
                    .sealingKey();
            ClusterKeyring keyring = ClusterKeyring.open(only.fabric().view(), new Sealer(sealing), Duration.ofDays(3));
            Instant begins = begins(store.directory());
            MovedClock own = new MovedClock();
            SortedSet<String> voters = new TreeSet<>(List.of("m1", "m2", "m3"));
            ClusterClock clock = new ClusterClock(
                    own,
                    InstantSource.system(),
                    () -> new LogStatus("m1", LogStatus.Role.FOLLOWER, "m2", 1, 1, 1, voters, voters),
                    datagram -> {});
            CertificateKeeper keeper = new CertificateKeeper(store, Credentials.of(store), clock);

            own.ahead = Duration.ofDays(2);
            keeper.look(only.fabric().view(), keyring);
            clock.receive("m2", RecordCodec.write(new ClusterClock.ClockMessage(Instant.now(), null)));
            keeper.look(only.fabric().view(), keyring);
            assertEquals(begins, begins(store.directory()));

            own.ahead = Duration.ofDays(4);
            keeper.look(only.fabric().view(), keyring);
            assertTrue(begins(store.directory()).isAfter(Instant.now()), "one that is over admits nobody");
        }
    }

    private static Instant begins(Path node) throws IOException {
        X509Certificate certificate = new NodeStore(node).certificate();
        return certificate.getNotBefore().toInstant();
    }

    /**
     * A single manager has no other clock to compare with; the effect of its wrong clock is found and mended all the
     * same.
     */
    @Test
    void oneCommandSetsTheTimeRight() throws Exception {
        MovedClock clock = new MovedClock();
        try (TestCluster cluster = new TestCluster(root)) {
            FabricServer only = cluster.init("m1", environment(clock));
            String data = root.resolve("m1").toString();
            TestCluster.token(only, Role.PEER, 1);
            clock.ahead = Duration.ofDays(2);
            submit(only, "ahead", new InternalCommand.RecordRefusal("test", Rejection.Reason.INVALID, 1))
                    .orThrow();
            clock.ahead = Duration.ZERO;
            assertEquals(
                    "expired",
                    command("token", "list", "-o", "json", "--data", data)
                            .get(0)
                            .path("state")
                            .asString());
            assertTrue(timeAt("m1").path("trouble").asString().endsWith("fabric time set"));

            command("time", "set", "-o", "json", "--data", data);

            assertEquals(
                    "valid",
                    command("token", "list", "-o", "json", "--data", data)
                            .get(0)
                            .path("state")
                            .asString());
            assertTrue(timeAt("m1").path("trouble").isMissingNode());
            assertTrue(only.fabric().view().audit().stream()
                    .anyMatch(entry -> entry.action().equals("set-time")));
        }
    }
}
