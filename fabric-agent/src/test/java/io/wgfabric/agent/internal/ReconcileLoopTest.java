package io.wgfabric.agent.internal;

import static io.wgfabric.agent.internal.TestFixtures.addresses;
import static io.wgfabric.agent.internal.TestFixtures.peerMember;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.firewall.DropReason;
import io.wgfabric.agent.internal.firewall.PacketFilterStatus;
import io.wgfabric.agent.internal.host.HostNetwork;
import io.wgfabric.agent.internal.host.PortSharing;
import io.wgfabric.agent.internal.system.AgentClock;
import io.wgfabric.agent.internal.system.ReconcileScheduler;
import io.wgfabric.agent.internal.wireguard.FakeWireGuardBackend;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.internal.wireguard.RouteConfig;
import io.wgfabric.agent.internal.wireguard.WireGuardBackend;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.node.NodePublicKeys;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.NodeIdentity;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.netmap.NetmapSigner;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.node.WireGuardKeys;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.IOException;
import java.nio.file.Path;
import java.security.KeyPair;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.Condition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Drives the agent's reconcile loop on the test thread, with a fake clock, WireGuard backend and host. */
class ReconcileLoopTest {
    private static final ClusterId CLUSTER = ClusterId.of(1);
    private static final NodeId SELF = NodeId.of(1);
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final List<String> FIRST_PASS =
            List.of("packet filter", "leak guard", "routes", "tunnel", "leak guard", "routes", "forwarding");

    private final CertificateAuthority ca = CertificateAuthority.create(CLUSTER, KeyPairs.generateP256(), START);
    private final FakeWireGuardBackend wireGuard = new FakeWireGuardBackend();
    private final List<Member> members = new ArrayList<>();
    private final List<String> effects = new ArrayList<>();
    private Duration elapsed = Duration.ZERO;
    private boolean tunnelFails;
    private String portSharingError = "";
    private PacketFilterStatus filterStatus = PacketFilterStatus.ACTIVE;
    private LocalNodeStore store;
    private Agent agent;

    @BeforeEach
    void join(@TempDir Path directory) throws IOException {
        store = new LocalNodeStore(directory);
        members.add(member(1, store.createKeys()));
        KeyPair tls = KeyPairs.generateP256();
        store.completeJoin(
                new IdentityStore.Identity(
                        CLUSTER, SELF, new NodeName("n1"), NodeRole.PEER, List.of(), null, 1, 2, null),
                tls.getPrivate(),
                Certificates.encode(
                        ca.issueNode(tls.getPublic(), new NodeIdentity(CLUSTER, NodeRole.PEER, SELF), START)),
                TrustBundle.of(ca.certificate()),
                null);
        FakeSystem system = new FakeSystem();
        agent = new Agent(store, List.of("192.0.2.9:7443"), system, system, new FakeClock());
        addPeer();
    }

    @AfterEach
    void close() {
        agent.close();
        agent.loop().release();
    }

    @Test
    void installsPacketFilterAndLeakGuardBeforeTunnelComesUp() throws InterruptedException {
        assertEquals(FIRST_PASS, runPass());
        assertTrue(wireGuard.read().main().up());
    }

    @Test
    void incrementalPassUpdatesPacketFilterBeforeAddingPeer() throws IOException, InterruptedException {
        converge();
        addPeer();

        assertEquals(List.of("packet filter", "tunnel", "names"), runPass());
        assertEquals(2, wireGuard.read().main().peers().size());
    }

    @Test
    void failedApplyKeepsLeakGuardAndIsRetried() throws InterruptedException {
        tunnelFails = true;
        assertEquals(List.of("packet filter", "leak guard", "routes", "tunnel", "leak guard", "routes"), runPass());
        assertEquals(ReconcileScheduler.RETRY_DELAY, elapsed);
        assertFalse(wireGuard.read().main().exists());
        assertEquals(Revision.ZERO, agent.convergedRevision());
        assertEquals("injected failure", agent.loop().trafficProblem());

        tunnelFails = false;
        assertEquals(FIRST_PASS, runPass());
        runPass();
        assertEquals(new Revision(2), agent.convergedRevision());
        assertNull(agent.loop().trafficProblem());
    }

    @Test
    void keepsTunnelDownUntilPolicyCanBeEnforced() throws InterruptedException {
        filterStatus = new PacketFilterStatus("nft is not installed", true, List.of(), List.of());
        assertEquals(List.of("packet filter", "tear down", "leak guard", "routes"), runPass());
        assertEquals("the access policy cannot be enforced", agent.loop().trafficProblem());

        filterStatus = PacketFilterStatus.ACTIVE;
        assertEquals(FIRST_PASS, runPass());
    }

    @Test
    void reportsMissingPortSharingAndStillAppliesNetmap() throws InterruptedException {
        portSharingError = "nft is not installed";
        assertEquals(FIRST_PASS, runPass());
        assertEquals(
                "the agent cannot receive connectivity checks: nft is not installed",
                agent.loop().trafficProblem());

        portSharingError = "";
        runPass();
        assertNull(agent.loop().trafficProblem());
    }

    @Test
    void idlePassOnlyChecksHostsFile() throws InterruptedException {
        converge();
        ObservedWireGuardState before = wireGuard.read();
        Duration convergedAt = elapsed;

        assertEquals(List.of("names"), runPass());
        assertEquals(ReconcileScheduler.RESYNC_INTERVAL, elapsed.minus(convergedAt));
        assertEquals(List.of("packet filter", "leak guard", "routes", "forwarding"), runPass(), "periodic resync");
        assertEquals(before, wireGuard.read());
    }

    /** Runs one reconcile pass and returns its effects on WireGuard and the host, in order. */
    private List<String> runPass() throws InterruptedException {
        effects.clear();
        agent.loop().reconcileAndWait();
        return effects;
    }

    /** Runs the reconcile loop until the tunnel is up. Does not wait for the next periodic pass. */
    private void converge() throws InterruptedException {
        runPass();

        agent.loop().reconcile();
    }

    /** Gives the agent a signed netmap with one more peer. */
    private void addPeer() throws IOException {
        members.add(member(members.size() + 1, WireGuardKeys.generate().publicKeys()));
        List<Prefix> pools = List.of(Prefix.parse("198.18.0.0/24"));
        Netmap netmap = new Netmap(CLUSTER, 1, new Revision(members.size()), 1420, pools, members);
        KeyPair key = KeyPairs.generateEd25519();
        NetmapSigner signer = new NetmapSigner(
                key.getPrivate(), ca.issueNetmapSigner(CLUSTER, 1, key.getPublic(), START), ca.certificate());
        store.netmapFile().save(SignedNetmap.of(signer.sign(netmap)), netmap.stateVersion());
        agent.restoreNetmap(List.of());
    }

    private static Member member(int number, NodePublicKeys keys) {

        return peerMember(number, keys, addresses("198.18.0." + number), addresses("192.0.2." + number), null);
    }

    /** A clock that advances instead of waiting. */
    private final class FakeClock implements AgentClock {
        @Override
        public Instant instant() {
            return START.plus(elapsed);
        }

        @Override
        public long nanoTime() {
            return elapsed.toNanos();
        }

        @Override
        public void park(long nanos) {
            elapsed = elapsed.plusNanos(nanos);
        }

        @Override
        public void await(Condition condition, long nanos) {
            park(nanos);
        }
    }

    /** A fake WireGuard backend and host. Records the changes to both in one list. */
    private final class FakeSystem implements WireGuardBackend, HostNetwork {
        @Override
        public ObservedWireGuardState read() {
            return wireGuard.read();
        }

        @Override
        public void apply(List<WireGuardChange> changes) {
            if (!changes.isEmpty()) {
                effects.add("tunnel");
            }
            if (tunnelFails) {
                throw new NetworkConfigException("injected failure");
            }
            wireGuard.apply(changes);
        }

        @Override
        public void applyRouting(RouteConfig config) {
            effects.add("routes");
        }

        @Override
        public void observe() {}

        @Override
        public Map<DropReason, Long> droppedPackets() {
            return Map.of();
        }

        @Override
        public PacketFilterStatus applyPacketFilter(Netmap netmap, Member self) {
            effects.add("packet filter");
            return filterStatus;
        }

        @Override
        public PortSharing portSharing() {
            return PortSharing.FORWARDED;
        }

        @Override
        public boolean ping(Address address) {
            return false;
        }

        @Override
        public String sharePorts(Map<Integer, Integer> ports) {
            return portSharingError;
        }

        @Override
        public void applyLeakGuard(RouteConfig config) {
            effects.add("leak guard");
        }

        @Override
        public void reconcile(Netmap netmap, Member self, boolean hostInterfaces) {
            effects.add("forwarding");
        }

        @Override
        public void updateNames(Netmap netmap) {
            effects.add("names");
        }

        @Override
        public void tearDown() {
            effects.add("tear down");
        }

        @Override
        public void clear() {
            effects.add("clear");
        }

        @Override
        public String description() {
            return wireGuard.description();
        }

        @Override
        public void onChange(Runnable listener) {}

        @Override
        public void release() {}
    }
}
