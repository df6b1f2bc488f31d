package io.wgfabric.agent.internal.paths;

import static io.wgfabric.agent.internal.TestFixtures.addresses;
import static io.wgfabric.agent.internal.TestFixtures.netmapOf;
import static io.wgfabric.agent.internal.TestFixtures.prefixes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.host.PortSharing;
import io.wgfabric.agent.internal.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.state.KeyRotation;
import io.wgfabric.api.internal.state.Topology;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.node.InterfaceSlot;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.api.node.NodeEndpoints.ReflexiveCandidate;
import io.wgfabric.api.node.NodePublicKeys;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.codec.JsonRecordCodec;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.peering.EndpointCandidate;
import io.wgfabric.protocol.internal.peering.PeerPath;
import io.wgfabric.protocol.internal.peering.Reachability;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the WireGuard paths that the reconcile loop gets. All candidates are loopback, so no check leaves the host. */
class PathSelectorTest implements PeerConnectionManager.Listener {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final List<Prefix> POOLS = prefixes("10.9.0.0/24");
    private static final PrivateKey OWN_KEY = PrivateKey.generate(new SecureRandom());

    private final Map<PublicKey, ObservedPeerState> entries = new HashMap<>();
    private ObservedInterfaceState spare = ObservedInterfaceState.absent();
    private PathSelector selector = new PathSelector(PathReport.INITIAL, null, hub -> true, () -> {});
    private @Nullable PeerConnectionManager connections;
    private Instant now = START;

    private static Member member(
            long id, NodeRole role, String addresses, @Nullable String reflexive, KeyRotation.@Nullable Phase phase) {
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
                START.minusSeconds(1000 - id),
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

    private void connectOnDemand(Member self) throws Exception {
        var client = new ControlPlaneClient(SSLContext.getDefault(), List.of("127.0.0.1:1"), null);
        if (connections == null) {
            connections =
                    PeerConnectionManager.start(self.id(), self.endpoints(), PortSharing.TRANSLATED, client, this);
        }
        selector.setConnections(connections);
    }

    @AfterEach
    void close() {
        selector.close();
        if (connections != null) {
            connections.close();
        }
    }

    @Override
    public void onConnectionChange(NodeId peer, boolean urgent) {}

    @Override
    public void onRelayChange() {}

    private void session(Member peer, long bytes) {
        entries.put(peer.keys().main(), new ObservedPeerState(Set.of(), null, 0, now, bytes, bytes));
    }

    private static ObservedInterfaceState interfaceWith(PrivateKey key, Map<PublicKey, ObservedPeerState> peers) {
        return new ObservedInterfaceState(true, true, 1420, key.publicKey(), 51820, Set.of(), peers, Map.of());
    }

    private Map<NodeId, PeerPath> select(Netmap netmap, Member self) throws IOException {
        var actual = new ObservedWireGuardState(interfaceWith(OWN_KEY, entries), spare);
        selector.selectAll(new PathSelector.Input(netmap, self, slot -> OWN_KEY, actual, now));
        return selector.selected();
    }

    private PeerPath pathBetween(Member self, Member other, Member... hubs) throws IOException {
        List<Member> members =
                Stream.concat(Stream.of(self, other), Stream.of(hubs)).toList();
        return Objects.requireNonNull(select(netmapOf(5, POOLS, members), self).get(other.id()));
    }

    private PeerPath.OnDemand onDemandPath(Member self, Member other) throws IOException {
        return assertInstanceOf(PeerPath.OnDemand.class, pathBetween(self, other));
    }

    @Test
    void idlePeersGetDistinctProxies() throws Exception {
        Member self = peer(3, "127.0.0.3");
        connectOnDemand(self);

        List<Endpoint> proxies =
                select(netmapOf(5, POOLS, List.of(self, peer(4, "127.0.0.4"), peer(5, "127.0.0.5"))), self)
                        .values()
                        .stream()
                        .map(path -> ((PeerPath.OnDemand) path).main())
                        .toList();

        assertEquals(2, Set.copyOf(proxies).size());
        assertTrue(proxies.stream().allMatch(proxy -> proxy.address().isLoopback()));
        assertTrue(selector.isIdle());
    }

    @Test
    void onlyActivePairTakesPartInKeyRotation() throws Exception {
        Member self = peer(3, "127.0.0.3");
        Member rotating = member(4, NodeRole.PEER, "127.0.0.4", null, KeyRotation.Phase.MOVE_OUT);
        connectOnDemand(self);
        assertNull(onDemandPath(self, rotating).spare());

        Objects.requireNonNull(connections).wake(rotating.id());
        PeerPath.OnDemand active = onDemandPath(self, rotating);

        assertTrue(active.migrates());
        assertNotNull(active.spare());

        // The connection is idle again, but the peer may have completed its move.
        connections.retain(InterfaceSlot.MAIN, peer -> false);
        PeerPath.OnDemand idle = onDemandPath(self, rotating);
        assertFalse(idle.migrates());
        assertNotNull(idle.spare());
        assertNull(onDemandPath(self, peer(4, "127.0.0.4")).spare());
    }

    @Test
    void keyRotationIgnoresSessionsOfPreviousRotation() throws Exception {
        Member self = member(3, NodeRole.PEER, "127.0.0.3", null, KeyRotation.Phase.REKEY_SPARE);
        Member other = peer(4, "127.0.0.4");
        var session = new ObservedPeerState(Set.of(), Endpoint.parse("192.0.2.4:51821"), 0, now, 1_000, 1_000);
        spare = interfaceWith(
                PrivateKey.generate(new SecureRandom()), Map.of(other.keys().spare(), session));
        connectOnDemand(self);

        assertNotNull(onDemandPath(self, other).spare());

        assertEquals(List.of(), selector.report(now).connections(), "the old endpoint has not been checked");
    }

    @Test
    void renewsLostSessionWhilePeerMayStillUseIt() throws Exception {
        Member self = peer(3, "127.0.0.3");
        Member other = peer(4, "127.0.0.4");
        connectOnDemand(self);
        session(other, 1_000);
        assertFalse(onDemandPath(self, other).renewsSession());

        // A reboot keeps only the stored report.
        PathReport stored = JsonRecordCodec.read(JsonRecordCodec.write(selector.report(now)), PathReport.class);
        selector = new PathSelector(stored, null, hub -> true, () -> {});
        connectOnDemand(self);
        entries.clear();
        assertTrue(onDemandPath(self, other).renewsSession());

        now = now.plus(ObservedPeerState.SESSION_LIFETIME);
        assertFalse(onDemandPath(self, other).renewsSession());
    }

    @Test
    void listedPeerKeepsPermanentTunnel() throws Exception {
        Member self = peer(4, "127.0.0.4");
        Member older = peer(3, "127.0.0.3");
        connectOnDemand(self);

        assertTrue(selector.setStaticPeers(List.of(older.id())));
        assertEquals(
                Reachability.KEEPALIVE_SECONDS,
                assertInstanceOf(PeerPath.Direct.class, pathBetween(self, older))
                        .keepaliveSeconds());
        assertFalse(selector.addStaticPeers(List.of()), "an incomplete list must not remove a peer");

        assertTrue(selector.setStaticPeers(List.of()));
        assertInstanceOf(PeerPath.OnDemand.class, pathBetween(self, older));
    }

    @Test
    void staticPeersBehindNatsAgreeOnHubAndKeepExistingSession() throws IOException {
        Member left = behindNat(4);
        Member right = behindNat(5);
        PeerPath viaHub = pathBetween(left, right, hub(1), hub(2));
        assertInstanceOf(PeerPath.ViaHub.class, viaHub);
        assertEquals(viaHub, pathBetween(right, left, hub(1), hub(2)));

        session(right, 1);
        assertInstanceOf(PeerPath.Direct.class, pathBetween(left, right, hub(1), hub(2)));
    }

    @Test
    void staticPeerWithoutSessionMovesToHubAndTriesEachAddress() throws IOException {
        Member self = peer(4, "192.0.2.4");
        Member other = peer(3, "192.0.2.3 203.0.113.3");
        assertInstanceOf(PeerPath.Direct.class, pathBetween(self, other, hub(1)));

        now = now.plus(StaticPathSelector.DIRECT_TIMEOUT).plus(StaticPathSelector.CANDIDATE_TIMEOUT);
        PeerPath.Direct attempt = assertInstanceOf(PeerPath.ViaHub.class, pathBetween(self, other, hub(1)))
                .attempt();
        assertEquals(
                Endpoint.parse("203.0.113.3:51820"),
                Objects.requireNonNull(Objects.requireNonNull(attempt).candidate())
                        .main());

        session(other, 1);
        assertInstanceOf(PeerPath.Direct.class, pathBetween(self, other, hub(1)));
    }

    @Test
    void staticPeerStaysOnHubDuringKeyRotation() throws IOException {
        Member self = peer(4, "192.0.2.4");
        Member other = peer(3, "192.0.2.3");
        pathBetween(self, other, hub(1));
        now = now.plus(StaticPathSelector.DIRECT_TIMEOUT);
        assertInstanceOf(PeerPath.ViaHub.class, pathBetween(self, other, hub(1)));

        Member rotating = member(3, NodeRole.PEER, "192.0.2.3", null, KeyRotation.Phase.MOVE_OUT);
        assertInstanceOf(PeerPath.ViaHub.class, pathBetween(self, rotating, hub(1)));
        assertInstanceOf(PeerPath.ViaHub.class, pathBetween(self, other, hub(1)));
    }

    @Test
    void staticPeerStaysOnHubAfterAgentRestart() throws IOException {
        Member other = peer(3, "192.0.2.3");
        Set<Prefix> viaHub = Set.copyOf(prefixes("10.9.0.1/32", "10.9.0.3/32"));
        entries.put(hub(1).keys().main(), new ObservedPeerState(viaHub, null, 0, now, 1_000, 1_000));

        assertInstanceOf(PeerPath.ViaHub.class, pathBetween(peer(4, "192.0.2.4"), other, hub(1)));
    }

    @Test
    void spokeReachesOtherNodesThroughFirstHub() throws Exception {
        Member self = peer(3, "127.0.0.3");
        connectOnDemand(self);

        Map<NodeId, PeerPath> paths =
                select(netmapOf(POOLS, List.of(hub(1), hub(2), self, peer(4, "127.0.0.4")), Topology.HUB, null), self);

        assertInstanceOf(PeerPath.OnDemand.class, paths.get(NodeId.of(2)));
        assertEquals(new PeerPath.ViaHub(NodeId.of(1), null), paths.get(NodeId.of(4)));
        assertTrue(selector.isIdle(), "an idle spoke must not ping its hubs");
    }

    @Test
    void ignoresLoopbackMulticastAndOverlayCandidates() {
        Member self = peer(3, "192.0.2.3");
        Member malicious =
                member(6, NodeRole.PEER, "127.0.0.1 0.0.0.0 224.0.0.1 10.9.0.3 192.0.2.6", "10.9.0.3:51820", null);
        Netmap netmap = netmapOf(5, POOLS, List.of(self, malicious));
        List<Endpoint> expected = List.of(Endpoint.parse("192.0.2.6:51820"));

        assertEquals(expected, EndpointCandidate.toCheck(netmap, self, malicious, InterfaceSlot.MAIN));
        assertEquals(
                expected,
                EndpointCandidate.of(netmap, self, malicious).stream()
                        .map(EndpointCandidate::main)
                        .toList());
    }
}
