package io.wgfabric.agent.internal.desired;

import static io.wgfabric.agent.internal.TestFixtures.addresses;
import static io.wgfabric.agent.internal.TestFixtures.netmapOf;
import static io.wgfabric.agent.internal.TestFixtures.peerMember;
import static io.wgfabric.agent.internal.TestFixtures.prefixes;
import static io.wgfabric.agent.internal.TestFixtures.testPsk;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.TestFixtures;
import io.wgfabric.agent.internal.desired.DesiredTunnelStateFactory.LocalContext;
import io.wgfabric.agent.internal.firewall.ForwardingConfigurator.Config;
import io.wgfabric.agent.internal.keys.KeySelector;
import io.wgfabric.agent.internal.paths.PeerPath;
import io.wgfabric.agent.internal.wireguard.DesiredPeer;
import io.wgfabric.agent.internal.wireguard.DesiredWireGuardState;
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
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.protocol.internal.crypto.PresharedKey;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.node.WireGuardKeys;
import io.wgfabric.protocol.internal.peering.HubSelector;
import io.wgfabric.protocol.internal.wire.PresharedKeyRequest.PeerPair;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class DesiredTunnelStateFactoryTest {
    private static final PeerPath DIRECT = new PeerPath(Endpoint.parse("192.0.2.2:51820"), null, false, 0, 0);

    private final WireGuardKeys ownKeys = WireGuardKeys.generate();
    private final NodePublicKeys otherKeys = WireGuardKeys.generate().publicKeys();

    private static Member member(
            long id, NodePublicKeys keys, List<Address> underlay, @Nullable KeyRotationPhase phase) {
        KeyRotation rotation = phase == null ? null : new KeyRotation(phase, Instant.EPOCH, new Revision(1));
        List<Address> overlay = addresses("10.0.0." + id, "fd00::" + id);
        return peerMember(id, keys, overlay, underlay, rotation);
    }

    private Member self(@Nullable KeyRotationPhase phase) {
        return member(1, ownKeys.publicKeys(), underlay(1), phase);
    }

    private Member other(@Nullable KeyRotationPhase phase) {
        return member(2, otherKeys, underlay(2), phase);
    }

    private static List<Address> underlay(long id) {
        return List.of(Address.parse("192.0.2." + id));
    }

    private Member hub() {
        return node(2, "hub", NodeRole.MGMT, otherKeys, null);
    }

    private static Member node(
            long id, String name, NodeRole role, NodePublicKeys keys, @Nullable List<Prefix> routes) {
        List<Address> overlay = addresses("10.0.0." + id);
        NodeEndpoints endpoints = new NodeEndpoints(underlay(id), 51820, 51821);
        return new Member(NodeId.of(id), new NodeName(name), role, overlay, keys, endpoints, null, null, null, routes);
    }

    private static Netmap netmap(Member... members) {
        return netmapOf(5, prefixes("10.0.0.0/24"), List.of(members));
    }

    private static LocalContext context(Map<NodeId, PeerPath> paths, List<Prefix> attached, @Nullable NodeId exit) {
        return new LocalContext(paths, null, 1400, attached, exit, pair -> null);
    }

    private static DesiredWireGuardState desired(WireGuardKeys keys, Member self, Member other) {
        return desired(netmap(self, other), self, keys, null);
    }

    private static DesiredWireGuardState desired(
            Netmap netmap, Member self, WireGuardKeys keys, @Nullable NodeId exit) {
        NodeId hub = HubSelector.select(netmap, self, any -> true).orElse(null);
        var context =
                new LocalContext(TestFixtures.activePaths(netmap, self), hub, 1400, List.of(), exit, pair -> null);
        return DesiredTunnelStateFactory.of(netmap, self, keys, context);
    }

    private DesiredPeer peer(@Nullable KeyRotationPhase ownPhase, @Nullable KeyRotationPhase peerPhase) {
        return desired(ownKeys, self(ownPhase), other(peerPhase)).peers().get(0);
    }

    @Test
    void detectsMissingKeysAfterBackupRestore() {
        NodePublicKeys older = WireGuardKeys.generate().publicKeys();

        assertTrue(KeySelector.isMissingKeys(member(1, older, underlay(1), null), ownKeys));
        assertFalse(KeySelector.isMissingKeys(self(null), ownKeys));
        assertFalse(KeySelector.isMissingKeys(member(1, older, underlay(1), KeyRotationPhase.REKEY_SPARE), ownKeys));
    }

    @Test
    void usesOneInterfaceOutsideRotation() {
        DesiredWireGuardState network = desired(ownKeys, self(null), other(null));
        assertNull(network.spare());
        assertEquals(0, network.peers().get(0).slot());
        assertEquals(1400, network.mtu());
    }

    @Test
    void usesSpareInterfaceWhileEitherEndHasLeftMain() {
        assertEquals(1, peer(KeyRotationPhase.MOVE_OUT, null).slot());
        assertEquals(1, peer(null, KeyRotationPhase.REKEY_MAIN).slot());
        assertEquals(
                1, peer(KeyRotationPhase.MOVE_BACK, KeyRotationPhase.MOVE_OUT).slot());
        assertEquals(0, peer(KeyRotationPhase.MOVE_BACK, null).slot());
        assertEquals(0, peer(KeyRotationPhase.WAITING, KeyRotationPhase.WAITING).slot());
    }

    @Test
    void preparesSpareInterfaceBeforePublishingKey() {
        WireGuardKeys keys = ownKeys.withNext(InterfaceSlot.SPARE, PrivateKey.generate(new SecureRandom()));
        DesiredWireGuardState network = desired(keys, self(KeyRotationPhase.REKEY_SPARE), other(null));
        assertNotNull(network.spare());
        assertEquals(keys.next(InterfaceSlot.SPARE), network.spare().privateKey());
        assertEquals(otherKeys.spare(), network.peers().get(0).spareKey());
        assertEquals(0, network.peers().get(0).slot());
    }

    @Test
    void installsKeyInItsPhaseWithoutWaitingForPeers() {
        for (KeyRotationPhase phase : KeyRotationPhase.values()) {
            DesiredWireGuardState network = desired(ownKeys, self(phase), other(null));
            assertEquals(phase == KeyRotationPhase.MOVE_BACK, network.main().force());
            assertEquals(
                    phase == KeyRotationPhase.REKEY_SPARE,
                    network.spare() != null && network.spare().force());
        }
    }

    @Test
    void mainInterfaceGetsNextKeyOnlyAfterPublication() {
        WireGuardKeys keys = ownKeys.withNext(InterfaceSlot.MAIN, PrivateKey.generate(new SecureRandom()));
        PrivateKey next = Objects.requireNonNull(keys.next(InterfaceSlot.MAIN));
        NodePublicKeys published =
                new NodePublicKeys(next.publicKey(), ownKeys.publicKeys().spare());
        Member other = other(null);
        for (KeyRotationPhase phase : List.of(KeyRotationPhase.MOVE_OUT, KeyRotationPhase.REKEY_MAIN)) {
            Member self = self(phase);
            assertEquals(
                    keys.current(InterfaceSlot.MAIN),
                    desired(keys, self, other).main().privateKey());
        }
        Member self = member(1, published, underlay(1), KeyRotationPhase.MOVE_BACK);
        assertEquals(next, desired(keys, self, other).main().privateKey());
    }

    @Test
    void allowedIpsAreExactlyThePeerAddresses() {
        assertEquals(List.of("10.0.0.2/32", "fd00::2/128"), allowedIps(peer(null, null)));
    }

    private static List<String> allowedIps(DesiredPeer peer) {
        return peer.allowedIps().stream().map(Prefix::toString).toList();
    }

    @Test
    void hubInMeshGetsNoAddressOfUnreachableNode() {
        Member self = member(1, ownKeys.publicKeys(), List.of(), null);
        Member behindNat = member(3, WireGuardKeys.generate().publicKeys(), List.of(), null);
        List<DesiredPeer> peers =
                desired(netmap(self, hub(), behindNat), self, ownKeys, null).peers();
        assertEquals(List.of("10.0.0.2/32"), allowedIps(peers.get(0)));
        assertEquals(List.of("10.0.0.3/32", "fd00::3/128"), allowedIps(peers.get(1)));
    }

    @Test
    void usesPskOfLowerGeneration() {
        assertEquals(PresharedKey.NONE, psk(0, 2, true));
        assertEquals(PresharedKey.NONE, psk(2, 0, true));
        assertNull(psk(1, 2, false));
        assertEquals(testPsk(1), psk(1, 2, true));
        assertEquals(testPsk(1), psk(2, 1, true));
        assertEquals(testPsk(2), psk(2, 2, true));
    }

    private @Nullable PresharedKey psk(int ownGeneration, int peerGeneration, boolean known) {
        Member self = member(1, ownKeys.publicKeys().withGeneration(ownGeneration), underlay(1), null);
        Member other = member(2, otherKeys.withGeneration(peerGeneration), underlay(2), null);
        Function<PeerPair, @Nullable PresharedKey> psks =
                pair -> known && pair.peer().equals(other.id()) ? testPsk(pair.generation()) : null;
        LocalContext context = new LocalContext(Map.of(other.id(), DIRECT), null, 1400, List.of(), null, psks);
        DesiredWireGuardState network = DesiredTunnelStateFactory.of(netmap(self, other), self, ownKeys, context);
        return network.peers().get(0).mainPsk();
    }

    @Test
    void unpublishedKeyHasNoPsk() {
        WireGuardKeys keys = ownKeys.withNext(InterfaceSlot.SPARE, PrivateKey.generate(new SecureRandom()));
        Member self = member(1, ownKeys.publicKeys().withGeneration(1), underlay(1), KeyRotationPhase.REKEY_SPARE);
        Member other = member(2, otherKeys.withGeneration(1), underlay(2), null);
        LocalContext context = new LocalContext(
                TestFixtures.activePaths(netmap(self, other), self),
                null,
                1400,
                List.of(),
                null,
                pair -> testPsk(pair.generation()));
        DesiredWireGuardState network = DesiredTunnelStateFactory.of(netmap(self, other), self, keys, context);
        DesiredPeer peer = network.peers().get(0);
        assertEquals(testPsk(1), peer.mainPsk());
        assertNull(peer.sparePsk());
        assertNotNull(peer.spareKey());
    }

    @Test
    void spokeRoutesPoolsThroughHub() {
        Member self = self(null);
        Member hub = hub();
        Member other = member(3, WireGuardKeys.generate().publicKeys(), underlay(3), null);
        Netmap.SpokeConfig spoke = new Netmap.SpokeConfig(self.id(), prefixes("192.168.7.0/24"));
        Netmap netmap = netmapOf(prefixes("10.0.0.0/24", "fd00::/64"), List.of(self, hub, other), Topology.HUB, spoke);
        DesiredWireGuardState network = desired(netmap, self, ownKeys, null);
        assertEquals(1, network.peers().size());
        assertEquals(
                List.of("10.0.0.0/24", "10.0.0.2/32", "192.168.7.0/24", "fd00::/64"),
                allowedIps(network.peers().get(0)));
    }

    @Test
    void installsSubnetRouteUnlessSubnetIsAttached() {
        Member self = self(null);
        Prefix office = Prefix.parse("192.168.7.0/24");
        Prefix shared = Prefix.parse("192.168.8.0/24");
        Prefix nested = Prefix.parse("172.20.4.0/24");
        Member router = node(2, "router", NodeRole.PEER, otherKeys, List.of(office, shared, nested));
        List<Prefix> attached = List.of(shared, Prefix.parse("172.20.0.0/16"));
        LocalContext context = context(Map.of(router.id(), DIRECT), attached, null);
        DesiredWireGuardState network = DesiredTunnelStateFactory.of(netmap(self, router), self, ownKeys, context);
        assertEquals(
                Set.of(office, Prefix.parse("10.0.0.2/32")),
                network.peers().get(0).allowedIps());
        assertEquals(List.of(Prefix.parse("10.0.0.0/24"), office), network.pools());
    }

    private static Member exitNode(long id) {
        List<Prefix> routes = prefixes("0.0.0.0/0", "192.168." + id + ".0/24");
        return node(id, "exit-" + id, NodeRole.PEER, WireGuardKeys.generate().publicKeys(), routes);
    }

    private static boolean hasDefaultRoute(DesiredPeer peer) {
        return peer.allowedIps().contains(Prefix.parse("0.0.0.0/0"));
    }

    @Test
    void defaultRouteUsesOnlySelectedExitNodeOnDirectPath() {
        Member self = self(null);
        Member first = exitNode(2);
        Member second = exitNode(3);
        Netmap netmap = netmap(self, first, second);
        Prefix defaultRoute = Prefix.parse("0.0.0.0/0");

        Map<NodeId, PeerPath> paths = Map.of(first.id(), DIRECT, second.id(), DIRECT);
        DesiredWireGuardState withoutExit =
                DesiredTunnelStateFactory.of(netmap, self, ownKeys, context(paths, List.of(), null));
        assertTrue(withoutExit.peers().stream().noneMatch(DesiredTunnelStateFactoryTest::hasDefaultRoute));
        assertFalse(withoutExit.pools().contains(defaultRoute));

        DesiredWireGuardState withExit =
                DesiredTunnelStateFactory.of(netmap, self, ownKeys, context(paths, List.of(), second.id()));
        assertFalse(hasDefaultRoute(withExit.peers().get(0)));
        assertTrue(hasDefaultRoute(withExit.peers().get(1)));
        assertTrue(withExit.pools().contains(defaultRoute));

        Member hub = node(4, "hub", NodeRole.MGMT, otherKeys, null);
        DesiredWireGuardState relayed = desired(
                netmapOf(netmap.pools(), List.of(self, second, hub), Topology.HUB, null), self, ownKeys, second.id());
        assertTrue(relayed.peers().stream().noneMatch(DesiredTunnelStateFactoryTest::hasDefaultRoute));
        assertFalse(relayed.pools().contains(defaultRoute));
        assertTrue(relayed.peers().get(0).allowedIps().contains(Prefix.parse("192.168.3.0/24")));
    }

    @Test
    void onlyRelaysForwardToRemoteSubnetsExcludingDefaultRoute() {
        Member peer = self(null);
        Member hub = hub();
        Member router = exitNode(3);
        assertFalse(
                DesiredTunnelStateFactory.forwarding(netmap(peer, hub, router), hub)
                        .isHub(),
                "in a mesh");
        Netmap netmap = netmapOf(prefixes("10.0.0.0/24"), List.of(peer, hub, router), Topology.HUB, null);

        assertEquals(
                new Config(true, netmap.pools(), List.of(), List.of(Prefix.parse("192.168.3.0/24"))),
                DesiredTunnelStateFactory.forwarding(netmap, hub));
        assertEquals(
                new Config(false, netmap.pools(), prefixes("0.0.0.0/0", "192.168.3.0/24"), List.of()),
                DesiredTunnelStateFactory.forwarding(netmap, router));
        assertEquals(
                new Config(false, netmap.pools(), List.of(), prefixes("192.168.3.0/24")),
                DesiredTunnelStateFactory.forwarding(netmap, peer));
    }
}
