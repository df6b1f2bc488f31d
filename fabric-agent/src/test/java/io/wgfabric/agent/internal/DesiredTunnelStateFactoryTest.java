package io.wgfabric.agent.internal;

import static io.wgfabric.agent.internal.TestFixtures.addresses;
import static io.wgfabric.agent.internal.TestFixtures.netmapOf;
import static io.wgfabric.agent.internal.TestFixtures.peerMember;
import static io.wgfabric.agent.internal.TestFixtures.prefixes;
import static io.wgfabric.agent.internal.TestFixtures.testPsk;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.DesiredTunnelStateFactory.LocalContext;
import io.wgfabric.agent.internal.firewall.ForwardingConfigurator.Config;
import io.wgfabric.agent.internal.wireguard.DesiredPeer;
import io.wgfabric.agent.internal.wireguard.DesiredWireGuardState;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.state.KeyRotation;
import io.wgfabric.api.internal.state.KeyRotation.Phase;
import io.wgfabric.api.internal.state.Topology;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.node.InterfaceSlot;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.api.node.NodePublicKeys;
import io.wgfabric.protocol.internal.crypto.PresharedKey;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.node.WireGuardKeys;
import io.wgfabric.protocol.internal.peering.PeerPath;
import io.wgfabric.protocol.internal.peering.Reachability;
import io.wgfabric.protocol.internal.peering.StaticPeer;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class DesiredTunnelStateFactoryTest {
    private static final PeerPath.Direct DIRECT = new PeerPath.Direct(null, true, 25);

    private final WireGuardKeys ownKeys = WireGuardKeys.generate();
    private final NodePublicKeys otherKeys = WireGuardKeys.generate().publicKeys();

    private static Member member(long id, NodePublicKeys keys, List<Address> underlay, @Nullable Phase phase) {
        KeyRotation rotation = phase == null ? null : new KeyRotation(phase, Instant.EPOCH, new Revision(1));
        List<Address> overlay = addresses("10.0.0." + id, "fd00::" + id);
        return peerMember(id, keys, overlay, underlay, Instant.EPOCH.plusSeconds(10 - id), rotation);
    }

    private Member self(@Nullable Phase phase) {
        return member(1, ownKeys.publicKeys(), underlay(1), phase);
    }

    private Member other(@Nullable Phase phase) {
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
        return new Member(
                NodeId.of(id),
                new NodeName(name),
                role,
                overlay,
                keys,
                endpoints,
                Instant.EPOCH,
                null,
                null,
                null,
                routes);
    }

    private static Netmap netmap(Member... members) {
        return netmapOf(5, prefixes("10.0.0.0/24"), List.of(members));
    }

    private static LocalContext context(Map<NodeId, PeerPath> paths, List<Prefix> attached, @Nullable NodeId exit) {
        return new LocalContext(paths, null, 1400, attached, exit, pair -> null);
    }

    private static DesiredWireGuardState desired(WireGuardKeys keys, Member self, Member other) {
        return DesiredTunnelStateFactory.of(netmap(self, other), self, keys);
    }

    private DesiredPeer peer(@Nullable Phase ownPhase, @Nullable Phase peerPhase) {
        return desired(ownKeys, self(ownPhase), other(peerPhase)).peers().get(0);
    }

    @ParameterizedTest
    @EnumSource
    void staticPeersHaveTheAllowedIpsOfAStartingAgent(Topology topology) {
        List<Member> members = List.of(
                self(null),
                hub(),
                node(
                        3,
                        "router",
                        NodeRole.PEER,
                        WireGuardKeys.generate().publicKeys(),
                        prefixes("192.168.7.0/24", "0.0.0.0/0")),
                member(4, WireGuardKeys.generate().publicKeys(), List.of(), null),
                member(5, WireGuardKeys.generate().publicKeys(), List.of(), null));
        Netmap mesh = netmap();
        Netmap netmap = new Netmap(
                mesh.cluster(), 1, mesh.revision(), mesh.mtu(), mesh.pools(), members, 1, null, topology, null);
        for (Member self : members) {
            assertEquals(
                    DesiredTunnelStateFactory.of(netmap, self, ownKeys).peers().stream()
                            .map(peer -> Set.copyOf(peer.allowedIps()))
                            .toList(),
                    StaticPeer.allOf(netmap, self).stream()
                            .map(peer -> Set.copyOf(peer.allowedIps()))
                            .toList());
        }
    }

    @Test
    void eitherEndOfOnDemandPairMayStartHandshake() {
        Member self = member(2, ownKeys.publicKeys(), underlay(2), Phase.MOVE_BACK);
        Member newer = member(1, otherKeys, underlay(1), null);
        Member older = member(3, WireGuardKeys.generate().publicKeys(), underlay(3), null);
        PeerPath path = new PeerPath.OnDemand(Endpoint.parse("127.81.0.1:61000"), null, true, false);
        var context = new DesiredTunnelStateFactory.LocalContext(
                Map.of(newer.id(), path, older.id(), path), null, 1420, List.of(), null, pair -> null);
        Netmap netmap = netmapOf(5, prefixes("10.0.0.0/24"), List.of(newer, self, older));

        List<DesiredPeer> peers =
                DesiredTunnelStateFactory.of(netmap, self, ownKeys, context).peers();

        assertEquals(
                List.of(true, true), peers.stream().map(DesiredPeer::initiator).toList());
    }

    @Test
    void detectsMissingKeysAfterBackupRestore() {
        NodePublicKeys older = WireGuardKeys.generate().publicKeys();

        assertTrue(DesiredTunnelStateFactory.isMissingKeys(member(1, older, underlay(1), null), ownKeys));
        assertFalse(DesiredTunnelStateFactory.isMissingKeys(self(null), ownKeys));
        assertFalse(DesiredTunnelStateFactory.isMissingKeys(member(1, older, underlay(1), Phase.REKEY_SPARE), ownKeys));
    }

    @Test
    void usesOneInterfaceAndNewerNodeInitiatesOutsideRotation() {
        Member first = self(null);
        Member second = other(null);
        DesiredWireGuardState network = desired(ownKeys, first, second);
        assertNull(network.spare());
        assertEquals(0, network.peers().get(0).slot());
        assertEquals("192.0.2.2:51820", String.valueOf(network.peers().get(0).mainEndpoint()));
        DesiredPeer reversePeer =
                desired(WireGuardKeys.generate(), second, first).peers().get(0);
        assertNull(reversePeer.mainEndpoint());
        assertEquals(0, reversePeer.keepaliveSeconds());
    }

    @Test
    void unreachableNodeInitiatesHandshake() {
        Member behindNat = member(2, otherKeys, List.of(), null);
        Member reachable = self(null);
        assertEquals(false, Reachability.initiates(reachable, behindNat));
        assertEquals(true, Reachability.initiates(behindNat, reachable));
    }

    @ParameterizedTest
    @EnumSource(
            value = Phase.class,
            names = {"MOVE_OUT", "REKEY_MAIN", "MOVE_BACK"})
    void onlyNonRotatingEndInitiatesDuringRotation(Phase phase) {
        for (Phase ownPhase : new Phase[] {null, phase}) {
            for (Phase peerPhase : new Phase[] {null, phase}) {
                Member first = self(ownPhase);
                Member second = other(peerPhase);
                assertNotEquals(Reachability.initiates(first, second), Reachability.initiates(second, first));
                if (ownPhase != null && peerPhase == null) {
                    assertEquals(true, Reachability.initiates(second, first));
                }
            }
        }
    }

    @Test
    void usesSpareInterfaceWhileEitherEndHasLeftMain() {
        assertEquals(1, peer(Phase.MOVE_OUT, null).slot());
        assertEquals(1, peer(null, Phase.REKEY_MAIN).slot());
        assertEquals(1, peer(Phase.MOVE_BACK, Phase.MOVE_OUT).slot());
        assertEquals(0, peer(Phase.MOVE_BACK, null).slot());
        assertEquals(0, peer(Phase.WAITING, Phase.WAITING).slot());
    }

    @Test
    void keepsSpareInterfaceUntilRotationEnds() {
        assertEquals(otherKeys.spare(), peer(null, Phase.MOVE_BACK).spareKey());
        assertNull(peer(null, Phase.REKEY_SPARE).spareKey());
        assertNull(peer(null, null).spareKey());
    }

    @Test
    void preparesSpareInterfaceBeforePublishingKey() {
        WireGuardKeys keys = ownKeys.withNext(InterfaceSlot.SPARE, PrivateKey.generate(new SecureRandom()));
        DesiredWireGuardState network = desired(keys, self(Phase.REKEY_SPARE), other(null));
        assertNotNull(network.spare());
        assertEquals(keys.next(InterfaceSlot.SPARE), network.spare().privateKey());
        assertEquals(otherKeys.spare(), network.peers().get(0).spareKey());
        assertEquals(0, network.peers().get(0).slot());
    }

    @Test
    void installsKeyInItsPhaseWithoutWaitingForPeers() {
        for (Phase phase : Phase.values()) {
            DesiredWireGuardState network = desired(ownKeys, self(phase), other(null));
            assertEquals(phase == Phase.MOVE_BACK, network.main().force());
            assertEquals(
                    phase == Phase.REKEY_SPARE,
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
        for (Phase phase : List.of(Phase.MOVE_OUT, Phase.REKEY_MAIN)) {
            Member self = self(phase);
            assertEquals(
                    keys.current(InterfaceSlot.MAIN),
                    desired(keys, self, other).main().privateKey());
        }
        Member self = member(1, published, underlay(1), Phase.MOVE_BACK);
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
    void assignsAllowedIpsOfRelayedPeerToRelay() {
        Member self = self(null);
        Member relay = other(null);
        Member behindNat = member(3, WireGuardKeys.generate().publicKeys(), underlay(3), null);
        Netmap netmap = netmap(self, relay, behindNat);
        PeerPath relayed = new PeerPath.ViaHub(relay.id(), new PeerPath.Direct(null, false, 0));
        LocalContext context = context(Map.of(relay.id(), DIRECT, behindNat.id(), relayed), List.of(), null);
        DesiredWireGuardState network = DesiredTunnelStateFactory.of(netmap, self, ownKeys, context);

        assertEquals(
                List.of("10.0.0.2/32", "10.0.0.3/32", "fd00::2/128", "fd00::3/128"),
                allowedIps(network.peers().get(0)));
        assertEquals(Set.of(), network.peers().get(1).allowedIps());
        assertEquals(1400, network.mtu());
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
        Member self = member(1, ownKeys.publicKeys().withGeneration(1), underlay(1), Phase.REKEY_SPARE);
        Member other = member(2, otherKeys.withGeneration(1), underlay(2), null);
        LocalContext context = new LocalContext(
                Map.of(other.id(), DIRECT), null, 1400, List.of(), null, pair -> testPsk(pair.generation()));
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
        DesiredWireGuardState network = DesiredTunnelStateFactory.of(netmap, self, ownKeys);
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

        paths = Map.of(first.id(), DIRECT, second.id(), new PeerPath.ViaHub(first.id(), DIRECT));
        DesiredWireGuardState relayed =
                DesiredTunnelStateFactory.of(netmap, self, ownKeys, context(paths, List.of(), second.id()));
        assertTrue(relayed.peers().stream().noneMatch(DesiredTunnelStateFactoryTest::hasDefaultRoute));
        assertFalse(relayed.pools().contains(defaultRoute));
        assertTrue(relayed.peers().get(0).allowedIps().contains(Prefix.parse("192.168.3.0/24")));
    }

    @Test
    void onlyRelaysForwardToRemoteSubnetsExcludingDefaultRoute() {
        Member peer = self(null);
        Member hub = hub();
        Member router = exitNode(3);
        Netmap netmap = netmap(peer, hub, router);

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
