package io.wgfabric.agent.internal.paths;

import static io.wgfabric.agent.internal.TestFixtures.addresses;
import static io.wgfabric.agent.internal.TestFixtures.netmapOf;
import static io.wgfabric.agent.internal.TestFixtures.prefixes;
import static io.wgfabric.agent.internal.paths.ConnectivityCheck.Purpose.DISCOVERY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.host.PortSharing;
import io.wgfabric.agent.internal.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.state.KeyRotation;
import io.wgfabric.api.internal.state.KeyRotationPhase;
import io.wgfabric.api.mesh.MeshSettings.Topology;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodeEndpoints.ReflexiveCandidate;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.peering.EndpointCandidates;
import io.wgfabric.protocol.internal.peering.FixedTunnel;
import io.wgfabric.protocol.internal.relay.StunMessage;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the WireGuard paths that the reconcile loop gets. All candidates are loopback, so no check leaves the host. */
final class PathSelectorTest implements PeerConnectionManager.Listener {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final List<Prefix> POOLS = prefixes("10.9.0.0/24");
    private static final PrivateKey OWN_KEY = PrivateKey.generate(new SecureRandom());

    private final Map<PublicKey, ObservedPeerState> entries = new HashMap<>();
    private ObservedInterfaceState spare = ObservedInterfaceState.absent();
    private final DatagramSocket wireGuard = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    private final ActiveConnections active = new ActiveConnections();
    private final SessionHistory sessions = new SessionHistory(List.of());
    private final CompletableFuture<NodeId> changed = new CompletableFuture<>();
    private final PeerConnectionManager connections;
    private volatile CompletableFuture<Boolean> listenerMayReturn = CompletableFuture.completedFuture(true);
    private LazyPeers lazyPeers = new LazyPeers(Integer.MAX_VALUE);
    private PathSelector selector;
    private Instant now = START;

    PathSelectorTest() throws Exception {
        var client = new ControlPlaneClient(SSLContext.getDefault(), List.of("127.0.0.1:1"), null);
        var ports = new NodeEndpoints(List.of(), wireGuard.getLocalPort(), 1);
        connections = PeerConnectionManager.start(NodeId.of(3), ports, PortSharing.TRANSLATED, client, this);
        selector = new PathSelector(connections, active, sessions, lazyPeers);
    }

    private static Member member(
            long id, NodeRole role, String addresses, @Nullable String reflexive, @Nullable KeyRotationPhase phase) {
        return new Member(
                NodeId.of(id),
                new NodeName("n" + id),
                role,
                List.of(Address.parse("10.9.0." + id)),
                new NodePublicKeys(key(2 * id), key(2 * id + 1)),
                new NodeEndpoints(
                        addresses(addresses.split(" ")),
                        51820,
                        51821,
                        reflexive == null ? null : new ReflexiveCandidate(Endpoint.parse(reflexive), true)),
                null,
                phase == null ? null : new KeyRotation(phase, START, Revision.ZERO));
    }

    private static Member peer(long id, String addresses) {
        return member(id, NodeRole.PEER, addresses, null, null);
    }

    private static Member behindNat(long id) {
        return member(id, NodeRole.PEER, "10.1.0." + id, "198.51.100." + id + ":4000", null);
    }

    private static Member hub(long id) {
        return member(id, NodeRole.MGMT, "127.0.0." + id, null, null);
    }

    private static PublicKey key(long number) {
        byte[] bytes = new byte[32];
        bytes[31] = (byte) number;
        return PublicKey.of(bytes);
    }

    @AfterEach
    void close() {
        listenerMayReturn.complete(true);
        connections.close();
        wireGuard.close();
    }

    @Override
    public void onConnectionChange(NodeId peer, PeerConnectionManager.Urgency urgency) {
        changed.complete(peer);
        listenerMayReturn.join();
    }

    @Override
    public void onMonitoringChange() {}

    @Override
    public void onRelayChange() {}

    @Override
    public void onPathFailure(NodeId peer) {}

    @Override
    public boolean onUnknownSender(NodeId sender, StunMessage check) {
        return false;
    }

    private void session(Member peer, long bytes) {
        entries.put(peer.keys().main(), new ObservedPeerState(Set.of(), null, 0, now, bytes, bytes));
    }

    private static ObservedInterfaceState interfaceWith(PrivateKey key, Map<PublicKey, ObservedPeerState> peers) {
        return new ObservedInterfaceState(true, true, 1420, key.publicKey(), 51820, Set.of(), peers, Map.of());
    }

    private Map<NodeId, PeerPath> select(Netmap netmap, Member self) throws IOException {
        selector.selectAll(input(netmap, self));
        return selector.selected();
    }

    private PathInput input(Netmap netmap, Member self) {
        var actual = new ObservedWireGuardState(interfaceWith(OWN_KEY, entries), spare);
        return new PathInput(netmap, self, slot -> OWN_KEY, actual, now);
    }

    /** Sends a packet to an idle peer as WireGuard would, and waits until the event loop reports the change. */
    private void sendFirstPacket(PeerPath path) throws Exception {
        wireGuard.send(new DatagramPacket(
                new byte[64], 64, Objects.requireNonNull(path.main()).toSocketAddress()));
        changed.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    private PeerPath pathBetween(Member self, Member other, Member... hubs) throws IOException {
        List<Member> members =
                Stream.concat(Stream.of(self, other), Stream.of(hubs)).toList();
        return Objects.requireNonNull(select(netmapOf(5, POOLS, members), self).get(other.id()));
    }

    @Test
    void idlePeersGetDistinctProxies() throws Exception {
        Member self = peer(3, "127.0.0.3");

        List<Endpoint> proxies =
                select(netmapOf(5, POOLS, List.of(self, peer(4, "127.0.0.4"), peer(5, "127.0.0.5"))), self)
                        .values()
                        .stream()
                        .map(path -> Objects.requireNonNull(path.main()))
                        .toList();

        assertEquals(2, Set.copyOf(proxies).size());
        assertTrue(proxies.stream().allMatch(proxy -> proxy.address().isLoopback()));
        assertTrue(active.isEmpty());
    }

    @Test
    void onlyActivePairTakesPartInKeyRotation() throws Exception {
        Member self = peer(3, "127.0.0.3");
        Member rotating = member(4, NodeRole.PEER, "127.0.0.4", null, KeyRotationPhase.MOVE_OUT);

        assertNull(pathBetween(self, rotating).spare());

        sendFirstPacket(pathBetween(self, rotating));
        PeerPath busy = pathBetween(self, rotating);
        assertTrue(busy.migrates());
        assertNotNull(busy.spare());

        // The connection is idle again, but the peer may have completed its move.
        connections.retain(InterfaceSlot.MAIN, peer -> false);
        PeerPath idle = pathBetween(self, rotating);
        assertFalse(idle.migrates());
        assertNotNull(idle.spare());
        assertNull(pathBetween(self, peer(4, "127.0.0.4")).spare());
    }

    @Test
    void keyRotationIgnoresSessionsOfPreviousRotation() throws Exception {
        Member self = member(3, NodeRole.PEER, "127.0.0.3", null, KeyRotationPhase.REKEY_SPARE);
        Member other = peer(4, "127.0.0.4");
        var session = new ObservedPeerState(Set.of(), Endpoint.parse("192.0.2.4:51821"), 0, now, 1_000, 1_000);
        spare = interfaceWith(
                PrivateKey.generate(new SecureRandom()), Map.of(other.keys().spare(), session));

        assertNotNull(pathBetween(self, other).spare());

        assertEquals(List.of(), active.report(), "the old endpoint has not been checked");
    }

    @Test
    void renewsLostSessionWhilePeerMayStillUseIt() throws Exception {
        Member self = peer(3, "127.0.0.3");
        Member other = peer(4, "127.0.0.4");

        session(other, 1_000);
        assertEquals(0, pathBetween(self, other).keepaliveSeconds());

        // A reboot keeps only the stored sessions.
        selector = new PathSelector(connections, active, new SessionHistory(sessions.usable(now)), lazyPeers);

        entries.clear();
        assertEquals(FixedTunnel.KEEPALIVE_SECONDS, pathBetween(self, other).keepaliveSeconds());

        now = now.plus(ObservedPeerState.SESSION_LIFETIME);
        assertEquals(0, pathBetween(self, other).keepaliveSeconds());
    }

    @Test
    void forgetsSessionOfPeerThatLeftTheNetmap() throws IOException {
        Member self = peer(3, "127.0.0.3");
        Member remaining = peer(4, "127.0.0.4");
        Member hidden = peer(5, "127.0.0.5");
        session(remaining, 1_000);
        session(hidden, 1_000);
        select(netmapOf(5, POOLS, List.of(self, remaining, hidden)), self);

        select(netmapOf(6, POOLS, List.of(self, remaining)), self);

        assertEquals(
                List.of(remaining.keys().main()),
                sessions.usable(now).stream().map(PathReport.Session::peer).toList());
    }

    @Test
    void plainNodeIsFixedEndpointAndSkipsKeyRotations() throws IOException {
        Member plain = peer(4, "192.0.2.4").withEndpoints(NodeEndpoints.fixedAt(addresses("192.0.2.4"), 4500));
        Endpoint endpoint = Endpoint.parse("192.0.2.4:4500");
        session(plain, 1_000);
        Member rotating = member(3, NodeRole.PEER, "192.0.2.3", null, KeyRotationPhase.MOVE_OUT);
        assertEquals(new PeerPath(endpoint, null, false, 0, 0), pathBetween(rotating, plain));
        assertEquals(
                new PeerPath(endpoint, null, false, FixedTunnel.KEEPALIVE_SECONDS, 0),
                pathBetween(behindNat(3), plain));

        Member withoutAddress = plain.withEndpoints(NodeEndpoints.fixedAt(List.of(), 4500));
        assertEquals(new PeerPath(null, null, false, 0, 0), pathBetween(behindNat(3), withoutAddress, hub(1)));
    }

    @Test
    void appliesPathChangeWithoutWaitingForEventLoop() throws Exception {
        Member self = peer(3, "127.0.0.3");
        Member other = peer(4, "127.0.0.4");
        PeerPath idle = pathBetween(self, other);
        listenerMayReturn = new CompletableFuture<>();
        sendFirstPacket(idle);

        assertTimeoutPreemptively(TIMEOUT, () -> pathBetween(self, other));
        assertEquals(
                PathPhase.CONNECTING, active.state(other.id()).orElseThrow().phase());
    }

    @Test
    void correctsRoamedEndpointOnlyAfterConnectionHasSeenIt() {
        Member self = peer(3, "127.0.0.3");
        Member other = peer(4, "127.0.0.4");
        Endpoint roamed = Endpoint.parse("192.0.2.4:4000");
        Endpoint proxy = Endpoint.parse("127.81.0.1:61000");
        entries.put(other.keys().main(), new ObservedPeerState(Set.of(), roamed, 0, now, 1_000, 1_000));
        PathInput input = input(netmapOf(5, POOLS, List.of(self, other)), self);

        assertEquals(
                roamed,
                PathSelector.endpoint(
                        input, other, InterfaceSlot.MAIN, new ConnectionSnapshot(PathState.IDLE, proxy, null, 0)));
        assertEquals(
                proxy,
                PathSelector.endpoint(
                        input, other, InterfaceSlot.MAIN, new ConnectionSnapshot(PathState.IDLE, proxy, roamed, 0)));
    }

    @Test
    void spokeReachesOtherNodesThroughFirstHub() throws Exception {
        Member self = peer(3, "127.0.0.3");

        Netmap netmap = netmapOf(POOLS, List.of(hub(1), hub(2), self, peer(4, "127.0.0.4")), Topology.HUB, null);
        assertEquals(Set.of(NodeId.of(1), NodeId.of(2)), select(netmap, self).keySet());
        try (var hubs = new HubMonitor(hub -> true, () -> {})) {
            assertTrue(hubs.update(netmap, self, active));
            assertEquals(NodeId.of(1), hubs.selected());
            assertFalse(hubs.isPinging(), "an idle spoke must not ping its hubs");
        }
    }

    @Test
    void ignoresLoopbackMulticastAndOverlayCandidates() {
        Member self = peer(3, "192.0.2.3");
        Member malicious =
                member(6, NodeRole.PEER, "127.0.0.1 0.0.0.0 224.0.0.1 10.9.0.3 192.0.2.6", "10.9.0.3:51820", null);
        Netmap netmap = netmapOf(5, POOLS, List.of(self, malicious));
        List<Endpoint> expected = List.of(Endpoint.parse("192.0.2.6:51820"));

        assertEquals(expected, EndpointCandidates.toCheck(netmap, self, malicious, InterfaceSlot.MAIN));
        assertNull(FixedTunnel.of(netmap, self, malicious).endpoint());
    }

    @Test
    void largeNetmapConfiguresAPlainPeerOnlyWhileItIsUsed() throws Exception {
        Member self = peer(3, "127.0.0.3");
        Member used = peer(4, "127.0.0.4");
        Member manager = hub(1);
        Netmap netmap = netmapOf(5, POOLS, List.of(manager, self, used, peer(5, "127.0.0.5")));
        Address address = used.addresses().get(0);
        lazyPeers = new LazyPeers(3);
        selector = new PathSelector(connections, active, sessions, lazyPeers);
        assertEquals(Set.of(manager.id()), select(netmap, self).keySet());

        assertEquals(prefixes("10.9.0.3/32", "10.9.0.4/31"), lazyPeers.eligibleAddresses(netmap));

        lazyPeers.request(address);
        assertEquals(Set.of(used.id()), lazyPeers.takeRequested(netmap, now));
        assertEquals(Set.of(manager.id(), used.id()), select(netmap, self).keySet());

        now = now.plus(Duration.ofHours(1));
        session(used, 0);
        assertTrue(select(netmap, self).containsKey(used.id()));
        assertTrue(lazyPeers.configuredAddresses(netmap).contains(address));

        now = now.plus(Duration.ofHours(1));
        assertTrue(select(netmap, self).containsKey(used.id()), "packets must be queued before the entry is removed");
        assertFalse(lazyPeers.configuredAddresses(netmap).contains(address));
        assertEquals(Set.of(manager.id()), select(netmap, self).keySet());

        lazyPeers.markUnsupported();
        assertEquals(3, select(netmap, self).size());
    }

    @Test
    void onlyAnAuthenticCheckConfiguresItsSender() throws Exception {
        Member self = peer(3, "127.0.0.3");
        Member sender = peer(4, "127.0.0.4");
        Netmap netmap = netmapOf(5, POOLS, List.of(self, sender));
        lazyPeers = new LazyPeers(0);
        lazyPeers.refresh(input(netmap, self), peer -> false);
        Bytes key = ConnectivityCheck.deriveKey(OWN_KEY, sender.keys().main()).orElseThrow();

        assertFalse(lazyPeers.request(sender.id(), signedWith(StunMessage.newTransaction(), DISCOVERY)));
        assertFalse(lazyPeers.request(NodeId.of(9), signedWith(key, DISCOVERY)));
        assertFalse(lazyPeers.request(sender.id(), signedWith(key, ConnectivityCheck.Purpose.ROUTINE)));
        assertEquals(Set.of(), lazyPeers.takeRequested(netmap, now));
        assertTrue(lazyPeers.request(sender.id(), signedWith(key, DISCOVERY)));
        assertEquals(Set.of(sender.id()), lazyPeers.takeRequested(netmap, now));
    }

    private static StunMessage signedWith(Bytes key, ConnectivityCheck.Purpose purpose) {
        var check = new ConnectivityCheck(
                StunMessage.REQUEST,
                StunMessage.newTransaction(),
                ReplayGuard.Sequence.NONE,
                ReplayGuard.Sequence.NONE,
                purpose,
                null);
        return StunMessage.parse(check.encode(NodeId.of(4), NodeId.of(3), key)).orElseThrow();
    }
}
