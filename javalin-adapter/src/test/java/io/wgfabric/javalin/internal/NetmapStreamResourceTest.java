package io.wgfabric.javalin.internal;

import static io.wgfabric.manager.internal.rest.TestResponse.assertProblem;
import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.core.internal.nodes.NodeCommands.JoinNode;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.UpdateNode;
import io.wgfabric.core.internal.policy.PolicyCommands.SetPolicy;
import io.wgfabric.manager.internal.configs.NetmapUpdateSender;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.rest.TestResponse;
import io.wgfabric.manager.internal.rest.TestRestClient;
import io.wgfabric.protocol.internal.client.NetmapStreamClient;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.PublishedNetmap;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import io.wgfabric.protocol.internal.netmap.VerifiedNetmap;
import io.wgfabric.protocol.internal.relay.RelayFrame;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.NullNode;

@Timeout(120)
@Tag("slow")
class NetmapStreamResourceTest {
    private TestManager manager = TestManager.start();

    @AfterEach
    void stop() {
        manager.close();
    }

    /** Reads a netmap update stream and tracks the resulting netmap. */
    private final class NetmapStreamReader implements AutoCloseable {
        private final BufferedReader reader;
        private @Nullable VerifiedNetmap current;
        private int deltas;
        private long bytes;

        NetmapStreamReader(TestRestClient client) throws Exception {
            this(client, "");
        }

        NetmapStreamReader(TestRestClient client, String query) throws Exception {
            InputStream stream = client.openStream("/v1/watch" + query);
            reader = new BufferedReader(new InputStreamReader(stream, StandardCharsets.UTF_8));
            assertEquals(NetmapStreamClient.KEEPALIVE, reader.readLine());
        }

        JsonNode next() {
            try {
                String line = reader.readLine();
                if (line == null) {
                    return NullNode.getInstance();
                }
                JsonNode message = Json.mapper().readTree(line);
                bytes += isKeepalive(message) ? 0 : line.length() + 1;
                if (message.has("netmap")) {
                    List<String> deltaList = new ArrayList<>();
                    message.path("deltas").forEach(delta -> deltaList.add(delta.asString()));
                    current = manager.netmapVerifier()
                            .verify(new SignedNetmap(message.path("netmap").asString(), deltaList), 1);
                } else if (message.has("delta")) {
                    current = manager.netmapVerifier().applyDelta(Objects.requireNonNull(current), line, 1);
                    deltas++;
                }
                return message;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        boolean isEnded() throws IOException {
            return reader.readLine() == null;
        }

        JsonNode nextMessage(String kind) {
            while (true) {
                JsonNode line = next();
                if (line.isNull() || line.has(kind)) {
                    return line;
                }
            }
        }

        /** Returns the next netmap, whether it arrives in full or as a delta. */
        Netmap nextNetmap() {
            JsonNode line = next();
            while (!line.isNull() && !line.has("netmap") && !line.has("delta")) {
                line = next();
            }
            return Objects.requireNonNull(current).netmap();
        }

        void nextKeepalive() {
            if (!isKeepalive(next())) {
                throw new IllegalStateException("the stream has ended, or has an update");
            }
        }

        /** Reads until the netmap lists a node. Returns the number of keepalives since the previous netmap. */
        int keepalivesUntil(NodeId node) {
            int keepalives = 0;
            while (true) {
                JsonNode line = next();
                assertFalse(line.isNull(), "the stream has ended");
                if (isKeepalive(line)) {
                    keepalives++;
                } else if (Objects.requireNonNull(current).netmap().member(node).isPresent()) {
                    return keepalives;
                } else {
                    keepalives = 0;
                }
            }
        }

        @Override
        public void close() throws IOException {
            reader.close();
        }
    }

    /**
     * Returns the query string that resumes a node's watch stream. The stream continues from the netmap in the join
     * response.
     */
    private String resumeQuery(TestManager.JoinedNode node) {
        VerifiedNetmap verified = manager.netmapVerifier()
                .verify(Objects.requireNonNull(node.joinResponse().signedNetmap()), 1);
        return "?epoch=" + verified.stateVersion().epoch() + "&revision="
                + verified.stateVersion().revision() + "&signer=" + verified.signer();
    }

    private long revision() {
        return manager.view().revision().number();
    }

    private int streamCount() throws Exception {
        String metrics = manager.operatorClient().send("GET", "/metrics").body();
        return metrics.lines()
                .filter(line -> line.startsWith("fabric_watch_streams "))
                .mapToInt(line -> (int) Double.parseDouble(line.split(" ", -1)[1]))
                .sum();
    }

    @Test
    void sendsCurrentNetmapThenUpdates() throws Exception {
        TestManager.JoinedNode peer = manager.join("watching");
        try (NetmapStreamReader watch = new NetmapStreamReader(manager.clientFor(peer))) {
            assertTrue(watch.nextNetmap().member(peer.id()).isPresent());

            NodeId late = manager.join("late").id();

            assertTrue(watch.nextNetmap().member(late).isPresent());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void idleNodeLearnsOfASecondJoinLaterOrWhenContacted(boolean contacted) throws Exception {
        TestManager.JoinedNode idle = manager.join("idle");
        TestManager.JoinedNode active = manager.join("active");
        addPeers(100);
        var heartbeat = Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", "test")
                .tunnels(List.of())
                .build();
        assertStatus(200, manager.clientFor(idle).send("POST", "/v1/heartbeat", heartbeat));
        try (NetmapStreamReader idleWatch = new NetmapStreamReader(manager.clientFor(idle));
                NetmapStreamReader activeWatch = new NetmapStreamReader(manager.clientFor(active));
                InputStream frames = manager.clientFor(idle).openStream(RelayFrame.HTTP_PATH)) {
            assertNotNull(frames);
            // Once the idle node has this join, a full wait begins.
            NodeId first = manager.join("first").id();
            idleWatch.keepalivesUntil(first);
            activeWatch.keepalivesUntil(first);
            TestManager.JoinedNode second = manager.join("second");

            assertTrue(activeWatch.keepalivesUntil(second.id()) < 3, "a node that may have traffic must not wait");
            if (contacted) {
                ByteBuf frame = Unpooled.buffer();
                RelayFrame.writeDelimited(
                        frame, InterfaceSlot.MAIN, RelayFrame.bits(idle.id()), Unpooled.wrappedBuffer(new byte[1]));
                assertStatus(
                        204, manager.clientFor(second).send("POST", RelayFrame.HTTP_PATH, ByteBufUtil.getBytes(frame)));
            }

            // Keepalives are about 2 s apart, and an update waits for 10 s.
            assertEquals(contacted, idleWatch.keepalivesUntil(second.id()) < 3);
        }
    }

    @Test
    void spokeDoesNotSeeOtherSpokes() throws Exception {
        TestManager.JoinedNode spoke = manager.join("spoke");
        TestManager.JoinedNode other = manager.join("other");
        assertStatus(200, manager.operatorClient().send("PUT", "/v1/mesh", Map.of("topology", "hub")));
        try (NetmapStreamReader watch = new NetmapStreamReader(manager.clientFor(spoke))) {
            Netmap first = watch.nextNetmap();
            assertTrue(first.member(spoke.id()).isPresent());
            assertTrue(first.member(other.id()).isEmpty());

            assertStatus(200, manager.operatorClient().send("POST", "/v1/nodes/other/rotate", Map.of()));
            manager.join("late");
            assertStatus(200, manager.operatorClient().send("POST", "/v1/nodes/spoke/rotate", Map.of()));

            Netmap next = watch.nextNetmap();
            assertEquals(1, watch.deltas);
            assertTrue(next.member(spoke.id()).orElseThrow().rotation() != null);
            assertEquals(first.members().size(), next.members().size());
        }
    }

    @Test
    void resumingClientReceivesDeltas() throws Exception {
        TestManager.JoinedNode peer = manager.join("watching");
        manager.join("other");
        manager.join("third");
        try (NetmapStreamReader watch = new NetmapStreamReader(manager.clientFor(peer), resumeQuery(peer))) {
            watch.current = manager.netmapVerifier()
                    .verify(Objects.requireNonNull(peer.joinResponse().signedNetmap()), 1);

            Netmap netmap = watch.nextNetmap();
            while (netmap.members().size() < 4) {
                netmap = watch.nextNetmap();
            }

            assertTrue(watch.deltas > 0, "updates should arrive as deltas");
            assertTrue(netmap.contentEquals(Netmap.of(manager.view()).orElseThrow()));
        }
    }

    /**
     * Verifies that a newly started manager can send netmap deltas. Sending every node a full netmap would overload the
     * manager.
     */
    @Test
    void deltasAreAvailableFromStartupVersion() {
        StateVersion version = manager.view().stateVersion();
        addPeers(1);
        PublishedNetmap latest = manager.context.netmaps().at(manager.view()).orElseThrow();
        assertNotNull(latest.deltaSince(version));
    }

    @Test
    void upToDateClientReceivesOnlyKeepalives() throws Exception {
        TestManager.JoinedNode peer = manager.join("watching");
        try (NetmapStreamReader watch = new NetmapStreamReader(manager.clientFor(peer), resumeQuery(peer))) {
            assertTrue(isKeepalive(watch.next()));
        }
    }

    @Test
    void clientWithoutSignerReceivesFullNetmapAtItsRevision() throws Exception {
        TestManager.JoinedNode peer = manager.join("watching");
        // Advance the revision without changing the netmap, so that the node is ahead of the signed netmap.
        manager.issueToken(NodeRole.PEER, 1);
        long seen = revision();
        try (NetmapStreamReader watch = new NetmapStreamReader(manager.clientFor(peer), "?epoch=1&revision=" + seen)) {
            assertEquals(seen, watch.nextNetmap().revision().number());
            assertEquals(0, watch.deltas);
        }
    }

    @Test
    void clientAheadOfManagerReceivesNoOlderNetmap() throws Exception {
        TestManager.JoinedNode peer = manager.join("watching");
        long ahead = revision() + 2;
        try (NetmapStreamReader watch = new NetmapStreamReader(manager.clientFor(peer), "?epoch=1&revision=" + ahead)) {
            assertTrue(isKeepalive(watch.next()));
            manager.issueToken(NodeRole.PEER, 1);
            manager.join("late");
            assertTrue(watch.nextNetmap().revision().number() >= ahead);
        }
    }

    @Test
    void rejectsInvalidQuery() throws Exception {
        TestRestClient client = manager.clientFor(manager.join("watching"));
        for (String query : List.of(
                "?epoch=1",
                "?revision=x&epoch=1",
                "?epoch=-1&revision=1",
                "?signer=a",
                "?epoch=1&revision=1&signer=" + "a".repeat(44))) {
            TestResponse rejected = client.send("GET", "/v1/watch" + query);
            assertEquals(400, rejected.status(), query);
            assertEquals("invalid", rejected.slug(), query);
        }
    }

    @Test
    void updateIsSignedOnceForAllStreams() throws Exception {
        addPeers(100);
        TestManager.JoinedNode peer = manager.join("watching");
        List<TestRestClient> clients = new ArrayList<>(List.of(manager.clientFor(peer)));
        while (clients.size() * NetmapUpdateSender.MAX_STREAMS_PER_NODE < 100) {
            clients.add(manager.clientFor(manager.join("also" + clients.size())));
        }
        List<NetmapStreamReader> watches = new ArrayList<>();
        try {
            for (TestRestClient client : clients) {
                for (int i = 0; i < NetmapUpdateSender.MAX_STREAMS_PER_NODE; i++) {
                    watches.add(new NetmapStreamReader(client));
                }
            }
            for (NetmapStreamReader watch : watches) {
                watch.nextNetmap();
            }
            long before = manager.context.keyring().signer().signatureCount();
            long bytes = watches.get(0).bytes;
            updatePort(peer.id(), 7);
            for (NetmapStreamReader watch : watches) {
                Netmap.Member member = watch.nextNetmap().member(peer.id()).orElseThrow();
                assertEquals(10_007, member.endpoints().mainPort());
            }
            assertEquals(1, manager.context.keyring().signer().signatureCount() - before);
            assertTrue(
                    watches.get(0).bytes - bytes <= 700,
                    "update is too large: " + (watches.get(0).bytes - bytes) + " bytes");
        } finally {
            for (NetmapStreamReader watch : watches) {
                watch.close();
            }
        }
    }

    /** Tests the per-node limit on watch streams. One node must not be able to exhaust a manager's streams. */
    @Test
    void evictsOldestStreamAtPerNodeLimit() throws Exception {
        TestRestClient client = manager.clientFor(manager.join("greedy"));
        List<NetmapStreamReader> watches = new ArrayList<>();
        try {
            for (int i = 0; i <= NetmapUpdateSender.MAX_STREAMS_PER_NODE; i++) {
                watches.add(new NetmapStreamReader(client));
                watches.get(i).nextNetmap();
            }
            assertThrows(Exception.class, () -> {
                while (true) {
                    watches.get(0).nextKeepalive();
                }
            });
            watches.get(1).nextKeepalive();
            watches.get(NetmapUpdateSender.MAX_STREAMS_PER_NODE).nextKeepalive();
        } finally {
            for (NetmapStreamReader watch : watches) {
                watch.close();
            }
        }
    }

    @Test
    void changeOutsideNetmapSendsNoUpdate() throws Exception {
        TestManager.JoinedNode peer = manager.join("watching");
        try (NetmapStreamReader watch = new NetmapStreamReader(manager.clientFor(peer))) {
            watch.nextNetmap();
            manager.issueToken(NodeRole.PEER, 1);

            assertTrue(isKeepalive(watch.next()));
        }
    }

    @Test
    void quarantineEndsStreamWithReason() throws Exception {
        TestManager.JoinedNode peer = manager.join("watching");
        try (NetmapStreamReader watch = new NetmapStreamReader(manager.clientFor(peer))) {
            watch.nextNetmap();
            manager.submit(new QuarantineNode(peer.id(), "laptop lost"));

            JsonNode last = watch.nextMessage("excluded");
            assertEquals("quarantined: laptop lost", last.path("excluded").asString());
            assertEquals(revision(), last.path("revision").asLong());
            assertTrue(watch.isEnded());
        }
        TestResponse response = manager.clientFor(peer).send("GET", "/v1/netmap");
        assertStatus(403, response);
        assertEquals(revision(), response.json().path("revision").asLong());
        assertProblem("node-quarantined", response);
    }

    @Test
    void removalEndsStreamWithReason() throws Exception {
        TestManager.JoinedNode peer = manager.join("watching");
        try (NetmapStreamReader watch = new NetmapStreamReader(manager.clientFor(peer))) {
            watch.nextNetmap();
            manager.submit(new RemoveNode(peer.id(), "test"));

            JsonNode last = watch.nextMessage("excluded");
            assertTrue(last.path("excluded").asString().startsWith("removed: "));
            assertEquals(revision(), last.path("revision").asLong());
            assertTrue(watch.isEnded());
        }
        TestResponse response = manager.clientFor(peer).send("GET", "/v1/netmap");
        assertProblem("node-removed", response);
        String detail = response.json().path("detail").asString();
        assertEquals("node watching is removed: test", detail);
        assertEquals("test", NetmapStreamClient.exclusionReason(detail));
        assertEquals(revision(), response.json().path("revision").asLong());
    }

    @Test
    void dropsStreamsWhileLeaderless() throws Exception {
        TestManager.JoinedNode peer = manager.join("watching");
        try (NetmapStreamReader watch = new NetmapStreamReader(manager.clientFor(peer))) {
            watch.nextNetmap();
            manager.log.loseLeader();
            await().atMost(Duration.ofSeconds(20)).until(() -> streamCount() == 0);
        }
        assertUnavailable(manager.clientFor(peer));

        manager.log.overrideStatus(UnaryOperator.identity());
        await().atMost(Duration.ofSeconds(10)).until(() -> acceptsWatch(peer));
    }

    private boolean acceptsWatch(TestManager.JoinedNode peer) throws Exception {
        try (InputStream stream = manager.clientFor(peer).openStream("/v1/watch")) {
            return stream.read() > 0;
        } catch (IOException e) {
            return false;
        }
    }

    @Test
    void dropsStreamsWhenReplicaHalts() throws Exception {
        TestManager.JoinedNode peer = manager.join("watching");
        try (NetmapStreamReader watch = new NetmapStreamReader(manager.clientFor(peer))) {
            watch.nextNetmap();
            manager.log.halt(new IOException("no space left"));
            await().atMost(Duration.ofSeconds(3)).until(() -> streamCount() == 0);
        }
        assertUnavailable(manager.clientFor(peer));
    }

    private static void assertUnavailable(TestRestClient client) throws Exception {
        TestResponse rejected = client.send("GET", "/v1/watch");
        assertStatus(503, rejected);
        assertProblem("unavailable", rejected);
        assertEquals("1", rejected.retryAfter());
    }

    @Test
    void disconnectedClientIsRemoved() throws Exception {
        TestManager.JoinedNode peer = manager.join("watching");
        try (NetmapStreamReader watch = new NetmapStreamReader(manager.clientFor(peer))) {
            watch.nextNetmap();
            assertEquals(1, streamCount());
        }
        await().atMost(Duration.ofSeconds(10)).until(() -> streamCount() == 0);
    }

    /** Opens a stream and reads only its first byte. The small receive window soon blocks the server's writes. */
    private SSLSocket openStalledStream(TestManager.JoinedNode peer) throws Exception {
        SSLSocket socket = (SSLSocket) peer.tls().getSocketFactory().createSocket();
        socket.setReceiveBufferSize(4096);
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), manager.port()));
        socket.getOutputStream().write("GET /v1/watch HTTP/1.1\r\nHost: m\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        socket.getOutputStream().flush();
        // This shows that the stream is open. Its gauge cannot, because the stream may be dropped between two scrapes.
        String start = new String(socket.getInputStream().readNBytes(1_024), StandardCharsets.US_ASCII);
        assertTrue(start.startsWith("HTTP/1.1 200"), start);
        return socket;
    }

    private void addPeers(int members) {
        TokenId token = manager.issueToken(NodeRole.PEER, members).token().id();
        for (int i = 0; i < members; i++) {
            manager.submit(new JoinNode(
                    token,
                    NodeId.of(1000 + i),
                    NodeRole.PEER,
                    null,
                    TestManager.newKeys(),
                    TestManager.endpoints(),
                    null));
        }
    }

    private void updatePort(NodeId node, int number) {
        manager.submit(new UpdateNode(
                node, new NodeEndpoints(List.of(Address.parse("192.0.2.7")), 10_000 + number, 60_000), null));
    }

    @Test
    void stalledClientDoesNotBlockOthers() throws Exception {
        addPeers(300);
        TestManager.JoinedNode slow = manager.join("lazy");
        TestManager.JoinedNode fast = manager.join("brisk");
        try (SSLSocket socket = openStalledStream(slow);
                NetmapStreamReader watch = new NetmapStreamReader(manager.clientFor(fast))) {
            watch.nextNetmap();
            for (int number = 0; number < 100; number++) {
                updatePort(fast.id(), number);
                int expectedPort = 10_000 + number;
                Netmap netmap = watch.nextNetmap();
                while (netmap.member(fast.id()).orElseThrow().endpoints().mainPort() != expectedPort) {
                    netmap = watch.nextNetmap();
                }
            }
            assertTrue(socket.isConnected());
        }
    }

    @Test
    void stalledConnectionIsDropped() throws Exception {
        // At 600 bytes per node, the full netmap exceeds Linux's maximum socket buffer of 4 MiB.
        restart(Duration.ofSeconds(1), 9_000);
        TestManager.JoinedNode slow = manager.join("lazy");
        try (SSLSocket socket = openStalledStream(slow)) {
            updateUntilDropped(slow);
            assertTrue(socket.isConnected());
        }
    }

    @Test
    void droppingStalledStreamKeepsConnectionOpen() throws Exception {
        restart(Duration.ofSeconds(1), 300);
        TestManager.JoinedNode slow = manager.join("lazy");
        String window = "jdk.httpclient.windowsize";
        System.setProperty(window, "65536");
        TestRestClient client = manager.clientFor(slow);
        try (InputStream unread = client.openStream("/v1/watch")) {
            assertTrue(unread.read() >= 0);
            updateUntilDropped(slow);
            assertStatus(200, client.send("GET", "/v1/netmap"));
        } finally {
            System.clearProperty(window);
        }
    }

    private void restart(Duration stallTimeout, int members) {
        manager.close();
        manager = TestManager.start(stallTimeout);
        addPeers(members);
    }

    private void updateUntilDropped(TestManager.JoinedNode slow) {
        int[] number = {0};
        await().atMost(Duration.ofSeconds(90))
                .pollInterval(Duration.ofMillis(20))
                .until(() -> {
                    updatePort(slow.id(), number[0]++);
                    return streamCount() == 0;
                });
        assertNull(manager.context.fabric().haltCause());
    }

    @Test
    void policyChangeIsADeltaUnlessItHidesNodes() throws Exception {
        TestManager.JoinedNode peer = manager.join("watching");
        NodeId other = manager.join("other").id();
        try (NetmapStreamReader watch = new NetmapStreamReader(manager.clientFor(peer))) {
            assertTrue(watch.nextNetmap().member(other).isPresent());

            allowOnly("role:manager");
            assertFalse(watch.nextNetmap().member(other).isPresent());
            assertEquals(0, watch.deltas);

            allowOnly("role:peer");
            assertTrue(watch.nextNetmap().member(other).isPresent());
            assertEquals(1, watch.deltas);
        }
    }

    private void allowOnly(String destination) {
        var rule = new AccessRule(List.of(PolicySelector.ANY), List.of(PolicySelector.parse(destination)), null);
        manager.submit(new SetPolicy(new AccessPolicy(new TreeMap<>(), List.of(rule), List.of())));
    }

    private static boolean isKeepalive(JsonNode line) {
        return line.toString().equals(NetmapStreamClient.KEEPALIVE);
    }
}
