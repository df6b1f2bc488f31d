package io.wgfabric.manager.internal.configs;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.Agent;
import io.wgfabric.agent.internal.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.internal.wireguard.WireGuardBackend;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.core.internal.keys.ClusterKeyring;
import io.wgfabric.core.internal.log.InMemoryReplicatedLog;
import io.wgfabric.core.internal.nodes.NodeCommands.JoinNode;
import io.wgfabric.core.internal.service.CoreServices;
import io.wgfabric.manager.internal.server.CompromisedManagerProxy;
import io.wgfabric.manager.internal.server.CompromisedManagerProxy.StreamInterceptor;
import io.wgfabric.manager.internal.server.ManagerApiClientFactory;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.JoinToken;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapDelta;
import io.wgfabric.protocol.internal.netmap.NetmapSigner;
import io.wgfabric.protocol.internal.netmap.SignedNetmapDelta;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests that an agent's tunnels stay unchanged while a compromised manager tampers with its netmaps. */
@Timeout(300)
@Tag("slow")
class NetmapTamperingTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final SecureRandom RANDOM = new SecureRandom();

    @TempDir
    private Path root;

    private final AtomicInteger interceptions = new AtomicInteger();
    private final RecordingBackend backend = new RecordingBackend();

    private ManagerServer server;

    private CompromisedManagerProxy proxy;

    private ControlPlaneClient operator;

    private LocalNodeStore node;

    private Agent agent;

    /**
     * A fake WireGuard backend that records the agent's changes. It reports no interfaces, so the agent always applies
     * its full configuration.
     */
    private static final class RecordingBackend implements WireGuardBackend {
        /** The peers in each WireGuard configuration that the agent applied. Consecutive duplicates are omitted. */
        private final List<Set<String>> plans = new CopyOnWriteArrayList<>();

        private final AtomicInteger reads = new AtomicInteger();

        @Override
        public ObservedWireGuardState read() {
            reads.incrementAndGet();
            return new ObservedWireGuardState(ObservedInterfaceState.absent(), ObservedInterfaceState.absent());
        }

        @Override
        public void apply(List<WireGuardChange> changes) {
            Set<String> peers = new TreeSet<>();
            for (WireGuardChange change : changes) {
                if (change instanceof WireGuardChange.SetPrivateKey fullConfig) {
                    // Record addresses separately: a peer without a session moves to a relay after 5 s.
                    fullConfig.peers().forEach(peer -> {
                        peers.add(peer.key() + " " + peer.endpoint());
                        peer.allowedIps().forEach(prefix -> peers.add(prefix.toString()));
                    });
                } else if (change instanceof WireGuardChange.PeerChange) {
                    peers.add(change.toString());
                }
            }
            if (!changes.isEmpty()
                    && (plans.isEmpty() || !plans.get(plans.size() - 1).equals(peers))) {
                plans.add(peers);
            }
        }

        @Override
        public void tearDown() {
            plans.add(Set.of("torn down"));
        }

        @Override
        public String description() {
            return "none";
        }

        boolean hasPeer(PublicKey key) {
            return !plans.isEmpty()
                    && plans.get(plans.size() - 1).stream().anyMatch(change -> change.contains(key.toString()));
        }
    }

    @BeforeEach
    void start() throws Exception {
        int advertisedPort = TestCluster.freePort();
        int upstreamPort = TestCluster.freePort();
        ServerSettings defaults = TestCluster.settings("m1");
        ServerSettings settings = new ServerSettings(
                "m1",
                "127.0.0.1",
                advertisedPort,
                "127.0.0.1",
                upstreamPort,
                defaults.replicationPort(),
                defaults.wireguardPort(),
                defaults.sparePort(),
                "wgf0",
                false);
        server = ManagerServer.init(root.resolve("m1"), settings, TestCluster.pools(), TestCluster.environment());
        proxy = new CompromisedManagerProxy(new LocalNodeStore(root.resolve("m1/node")), advertisedPort, upstreamPort);
        operator = ManagerApiClientFactory.forDataDirectory(root.resolve("m1"));
        operator.setManagers(List.of("127.0.0.1:" + upstreamPort));
        node = new LocalNodeStore(root.resolve("peer"));
        TestCluster.joinAsPeer(node, "peer", TestCluster.issueToken(server, NodeRole.PEER, 1));
        proxy.impersonate(node);
        agent = Agent.start(node, List.of(), backend);
        PublicKey first = addPeer();
        await().atMost(TIMEOUT).until(() -> backend.hasPeer(first));
    }

    @AfterEach
    void stop() {
        agent.close();
        proxy.close();
        server.close();
    }

    private PublicKey addPeer() {
        NodePublicKeys keys = new NodePublicKeys(key(), key());
        JoinToken token = JoinToken.parseUnverified(TestCluster.issueToken(server, NodeRole.PEER, 1));
        NodeId id = NodeId.of(RANDOM.nextLong());
        NodeEndpoints endpoints = new NodeEndpoints(List.of(Address.parse("192.0.2.1")), 51820, 51821);
        TestCluster.submit(server, new JoinNode(token.id(), id, NodeRole.PEER, null, keys, endpoints, null));
        return keys.main();
    }

    private static PublicKey key() {
        byte[] bytes = new byte[PublicKey.BYTES];
        RANDOM.nextBytes(bytes);
        return PublicKey.of(bytes);
    }

    private JsonNode peerRow() {
        return operator.call("GET", "/v1/nodes/peer", null, JsonNode.class);
    }

    private long rejectedCount() {
        return peerRow().path("rejectedNetmaps").asLong(0);
    }

    private StreamInterceptor replacing(UnaryOperator<String> replacement) {
        return (line, out) -> {
            interceptions.incrementAndGet();
            StreamInterceptor.send(replacement.apply(line), out);
        };
    }

    /** Asserts that tampered netmaps leave the tunnels unchanged. The agent must also catch up afterward. */
    private void assertAgentResists(String attack, StreamInterceptor interceptor, boolean expectRejection) {
        List<Set<String>> plansBefore = List.copyOf(backend.plans);
        long rejectedBefore = rejectedCount();
        interceptions.set(0);
        proxy.setInterceptor(interceptor);
        List<PublicKey> newKeys = new ArrayList<>(List.of(addPeer()));
        await(attack).atMost(TIMEOUT).until(() -> interceptions.get() > 0);
        newKeys.add(addPeer());
        await(attack).atMost(TIMEOUT).until(() -> interceptions.get() > 2);
        if (expectRejection) {
            await(attack).atMost(TIMEOUT).until(() -> rejectedCount() > rejectedBefore);
        }
        int readsBefore = backend.reads.get();
        await(attack).atMost(TIMEOUT).until(() -> backend.reads.get() > readsBefore + 1);
        assertEquals(plansBefore, backend.plans, attack + ": the tunnel configuration should not change");

        proxy.setInterceptor(StreamInterceptor.NONE);
        await(attack).atMost(TIMEOUT).until(() -> newKeys.stream().allMatch(backend::hasPeer));
    }

    @Test
    void rejectsAlteredDeltas() {
        assertAgentResists(
                "altered",
                replacing(line -> line.startsWith("{\"signature\"")
                        ? line.replaceFirst("\"mainPort\":\\d+", "\"mainPort\":4500")
                        : line.replaceFirst("\\.[A-Za-z0-9_-]{4}", ".AAAA")),
                true);
    }

    @Test
    void rejectsForgedDeltas() {
        ClusterId cluster = agent.identity().cluster();
        CertificateAuthority attackerCa = CertificateAuthority.create(cluster, KeyPairs.generateP256(), Instant.now());
        KeyPair keyPair = KeyPairs.generateEd25519();
        NetmapSigner forger = new NetmapSigner(
                keyPair.getPrivate(),
                attackerCa.issueNetmapSigner(cluster, 1, keyPair.getPublic(), Instant.now()),
                attackerCa.certificate());
        assertAgentResists(
                "forged",
                replacing(line -> line.startsWith("{\"signature\"")
                        ? forger.sign(Json.mapper()
                                        .readValue(SignedNetmapDelta.parse(line).payload(), NetmapDelta.class))
                                .line()
                        : line),
                true);
    }

    @Test
    void rejectsReplayedDeltasAndNetmaps() throws IOException {
        String delta = proxy.upstreamLines().get(0);
        assertTrue(delta.startsWith("{\"signature\""), delta);
        assertAgentResists("replayed", replacing(line -> delta), true);
        String oldNetmap = node.netmapFile().read().orElseThrow().base();
        assertAgentResists("old", replacing(line -> "{\"netmap\":\"" + oldNetmap + "\"}"), true);
    }

    @Test
    void rejectsNetmapOfAnotherCluster() {
        byte[] key = SecretCipher.generateKey();
        try (CoreServices otherCluster = CoreServices.open(
                new InMemoryReplicatedLog(), TestCluster.pools(), Bytes.of(key), InstantSource.system())) {
            FabricStateView view = otherCluster.fabric().view();
            String foreign = ClusterKeyring.open(view, new SecretCipher(key))
                    .signer()
                    .sign(Netmap.of(view).orElseThrow());
            assertAgentResists("foreign", replacing(line -> "{\"netmap\":\"" + foreign + "\"}"), true);
        }
    }

    @Test
    void ignoresTruncatedLinesAndAbortedStreams() {
        assertAgentResists("truncated", replacing(line -> line.substring(0, line.length() / 2)), false);
        assertAgentResists(
                "cut",
                (line, out) -> {
                    interceptions.incrementAndGet();
                    out.write(line.substring(0, line.length() - 30).getBytes(StandardCharsets.UTF_8));
                    out.flush();
                    throw new IOException("cut");
                },
                false);
    }

    @Test
    void ignoresReorderedDeltas() {
        AtomicReference<String> heldLine = new AtomicReference<>("");
        assertAgentResists(
                "reordered",
                (line, out) -> {
                    interceptions.incrementAndGet();
                    String delta = line.startsWith("{\"signature\"") ? line : "";
                    String previousDelta = heldLine.getAndSet(delta);
                    if (!previousDelta.isEmpty() && !previousDelta.equals(line) && !delta.isEmpty()) {
                        StreamInterceptor.send(line, out);
                        StreamInterceptor.send(previousDelta, out);
                    }
                    if (interceptions.get() > 1) {
                        throw new IOException("aborting the stream to force a reconnect");
                    }
                },
                false);
    }

    @Test
    void reportsDriftWhenUpdatesAreWithheld() {
        proxy.setInterceptor((line, out) -> interceptions.incrementAndGet());
        PublicKey newKey = addPeer();
        await().atMost(Duration.ofSeconds(90))
                .until(() -> peerRow().path("drift").asString("").contains("should be at"));
        assertTrue(interceptions.get() > 0);
        assertEquals(false, backend.hasPeer(newKey));

        proxy.setInterceptor(StreamInterceptor.NONE);
        addPeer();
        await().atMost(TIMEOUT).until(() -> backend.hasPeer(newKey));
        await().atMost(TIMEOUT).until(() -> peerRow().path("drift").isMissingNode());
    }
}
