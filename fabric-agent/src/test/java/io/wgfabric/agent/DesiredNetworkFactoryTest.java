package io.wgfabric.agent;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.firewall.ForwardingConfigurator;
import io.wgfabric.agent.paths.PathSelector;
import io.wgfabric.agent.paths.PeerPath;
import io.wgfabric.agent.wireguard.DesiredNetwork;
import io.wgfabric.agent.wireguard.DesiredPeer;
import io.wgfabric.agent.wireguard.PresharedKey;
import io.wgfabric.agent.wireguard.PrivateKey;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.Role;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.node.InterfaceSlot;
import io.wgfabric.api.node.KeyRotation;
import io.wgfabric.api.node.KeyRotation.Phase;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.api.node.NodeKeys;
import io.wgfabric.api.node.Topology;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class DesiredNetworkFactoryTest {
    private final WireGuardKeys ownKeys = WireGuardKeys.generate();
    private final NodeKeys otherKeys = WireGuardKeys.generate().publicKeys();

    private static Member member(long id, NodeKeys keys, List<Address> underlay, @Nullable Phase phase) {
        return new Member(
                NodeId.of(id),
                new NodeName("n" + id),
                Role.PEER,
                List.of(Address.parse("10.0.0." + id), Address.parse("fd00::" + id)),
                keys,
                new NodeEndpoints(underlay, 51820, 51821),
                Instant.EPOCH.plusSeconds(10 - id),
                null,
                phase == null ? null : new KeyRotation(phase, Instant.EPOCH, new Revision(1)));
    }

    private static List<Address> underlay(long id) {
        return List.of(Address.parse("192.0.2." + id));
    }

    private Member hub() {
        return new Member(
                NodeId.of(2),
                new NodeName("hub"),
                Role.MGMT,
                List.of(Address.parse("10.0.0.2")),
                otherKeys,
                new NodeEndpoints(underlay(2), 51820, 51821),
                Instant.EPOCH,
                null,
                null);
    }

    private static Netmap netmap(Member... members) {
        return new Netmap(
                ClusterId.of(1), 1, new Revision(5), 1420, List.of(Prefix.parse("10.0.0.0/24")), List.of(members));
    }

    /** Returns a context with no hub and no PSKs. */
    private static DesiredNetworkFactory.LocalContext context(
            Map<NodeId, PeerPath> paths, List<Prefix> attached, @Nullable NodeId exit) {
        return new DesiredNetworkFactory.LocalContext(paths, null, 1400, attached, exit, pair -> null);
    }

    private static DesiredNetwork desired(WireGuardKeys keys, Member self, Member other) {
        Netmap netmap = netmap(self, other);
        return DesiredNetworkFactory.of(netmap, self, keys);
    }

    private DesiredPeer peer(@Nullable Phase ownPhase, @Nullable Phase peerPhase) {
        return desired(
                        ownKeys,
                        member(1, ownKeys.publicKeys(), underlay(1), ownPhase),
                        member(2, otherKeys, underlay(2), peerPhase))
                .peers()
                .get(0);
    }

    @Test
    void detectsMissingKeysAfterBackupRestore() {
        NodeKeys older = WireGuardKeys.generate().publicKeys();

        assertTrue(DesiredNetworkFactory.isMissingKeys(member(1, older, underlay(1), null), ownKeys));
        assertFalse(DesiredNetworkFactory.isMissingKeys(member(1, ownKeys.publicKeys(), underlay(1), null), ownKeys));
        assertFalse(DesiredNetworkFactory.isMissingKeys(member(1, older, underlay(1), Phase.REKEY_SPARE), ownKeys));
    }

    @Test
    void usesOneInterfaceAndNewerNodeInitiatesOutsideRotation() {
        Member first = member(1, ownKeys.publicKeys(), underlay(1), null);
        Member second = member(2, otherKeys, underlay(2), null);
        DesiredNetwork network = desired(ownKeys, first, second);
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
        Member reachable = member(1, ownKeys.publicKeys(), underlay(1), null);
        assertEquals(false, PathSelector.initiates(reachable, behindNat));
        assertEquals(true, PathSelector.initiates(behindNat, reachable));
    }

    @ParameterizedTest
    @EnumSource(
            value = Phase.class,
            names = {"MOVE_OUT", "REKEY_MAIN", "MOVE_BACK"})
    void onlyNonRotatingEndInitiatesDuringRotation(Phase phase) {
        for (Phase ownPhase : new Phase[] {null, phase}) {
            for (Phase peerPhase : new Phase[] {null, phase}) {
                Member first = member(1, ownKeys.publicKeys(), underlay(1), ownPhase);
                Member second = member(2, otherKeys, underlay(2), peerPhase);
                assertNotEquals(PathSelector.initiates(first, second), PathSelector.initiates(second, first));
                if (ownPhase != null && peerPhase == null) {
                    assertEquals(true, PathSelector.initiates(second, first));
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
        DesiredNetwork network = desired(
                keys,
                member(1, ownKeys.publicKeys(), underlay(1), Phase.REKEY_SPARE),
                member(2, otherKeys, underlay(2), null));
        assertNotNull(network.spare());
        assertEquals(keys.next(InterfaceSlot.SPARE), network.spare().privateKey());
        assertEquals(otherKeys.spare(), network.peers().get(0).spareKey());
        assertEquals(0, network.peers().get(0).slot());
    }

    @Test
    void installsKeyInItsPhaseWithoutWaitingForPeers() {
        for (Phase phase : Phase.values()) {
            DesiredNetwork network = desired(
                    ownKeys,
                    member(1, ownKeys.publicKeys(), underlay(1), phase),
                    member(2, otherKeys, underlay(2), null));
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
        NodeKeys published = new NodeKeys(next.publicKey(), ownKeys.publicKeys().spare());
        Member other = member(2, otherKeys, underlay(2), null);
        for (Phase phase : List.of(Phase.MOVE_OUT, Phase.REKEY_MAIN)) {
            Member self = member(1, ownKeys.publicKeys(), underlay(1), phase);
            assertEquals(
                    keys.current(InterfaceSlot.MAIN),
                    desired(keys, self, other).main().privateKey());
        }
        Member self = member(1, published, underlay(1), Phase.MOVE_BACK);
        assertEquals(next, desired(keys, self, other).main().privateKey());
    }

    @Test
    void allowedIpsAreExactlyThePeerAddresses() {
        assertEquals(
                List.of("10.0.0.2/32", "fd00::2/128"),
                peer(null, null).allowedIps().stream().map(Prefix::toString).toList());
    }

    @Test
    void assignsAllowedIpsOfRelayedPeerToRelay() {
        Member self = member(1, ownKeys.publicKeys(), underlay(1), null);
        Member relay = member(2, otherKeys, underlay(2), null);
        Member behindNat = member(3, WireGuardKeys.generate().publicKeys(), underlay(3), null);
        Netmap netmap = netmap(self, relay, behindNat);
        DesiredNetwork network = DesiredNetworkFactory.of(
                netmap,
                self,
                ownKeys,
                context(
                        Map.of(
                                relay.id(), new PeerPath.Direct(null, true, 25),
                                behindNat.id(), new PeerPath.Relayed(relay.id(), new PeerPath.Direct(null, false, 0))),
                        List.of(),
                        null));
        assertEquals(
                List.of("10.0.0.2/32", "10.0.0.3/32", "fd00::2/128", "fd00::3/128"),
                network.peers().get(0).allowedIps().stream()
                        .map(Prefix::toString)
                        .toList());
        assertEquals(Set.of(), network.peers().get(1).allowedIps());
        assertEquals(1400, network.mtu());
    }

    /**
     * Verifies that two nodes derive their PSK from the older of the secret versions that their keys refer to. A peer
     * whose PSK is not known yet is never configured without one.
     */
    @Test
    void usesPskOfLowerGeneration() {
        assertEquals(PresharedKey.NONE, psk(0, 2, true));
        assertEquals(PresharedKey.NONE, psk(2, 0, true));
        assertNull(psk(1, 2, false));
        assertEquals(derived(1), psk(1, 2, true));
        assertEquals(derived(1), psk(2, 1, true));
        assertEquals(derived(2), psk(2, 2, true));
    }

    private static PresharedKey derived(int generation) {
        byte[] bytes = new byte[PresharedKey.BYTES];
        bytes[0] = (byte) generation;
        return PresharedKey.of(bytes);
    }

    private @Nullable PresharedKey psk(int ownGeneration, int peerGeneration, boolean known) {
        Member self = member(1, ownKeys.publicKeys().withGeneration(ownGeneration), underlay(1), null);
        Member other = member(2, otherKeys.withGeneration(peerGeneration), underlay(2), null);
        DesiredNetwork network = DesiredNetworkFactory.of(
                netmap(self, other),
                self,
                ownKeys,
                new DesiredNetworkFactory.LocalContext(
                        Map.of(other.id(), new PeerPath.Direct(null, true, 25)),
                        null,
                        1400,
                        List.of(),
                        null,
                        pair -> known && pair.node().equals(other.id()) ? derived(pair.generation()) : null));
        return network.peers().get(0).mainPsk();
    }

    /**
     * Verifies that a WireGuard key has no PSK until the node has published the key. A key gets its generation when it
     * is published. No handshake uses it before then.
     */
    @Test
    void unpublishedKeyHasNoPsk() {
        WireGuardKeys keys = ownKeys.withNext(InterfaceSlot.SPARE, PrivateKey.generate(new SecureRandom()));
        Member self = member(1, ownKeys.publicKeys().withGeneration(1), underlay(1), Phase.REKEY_SPARE);
        Member other = member(2, otherKeys.withGeneration(1), underlay(2), null);
        DesiredPeer peer = DesiredNetworkFactory.of(
                        netmap(self, other),
                        self,
                        keys,
                        new DesiredNetworkFactory.LocalContext(
                                Map.of(other.id(), new PeerPath.Direct(null, true, 25)),
                                null,
                                1400,
                                List.of(),
                                null,
                                pair -> derived(pair.generation())))
                .peers()
                .get(0);
        assertEquals(derived(1), peer.mainPsk());
        assertNull(peer.sparePsk());
        assertNotNull(peer.spareKey());
    }

    @Test
    void spokeRoutesPoolsThroughHub() {
        Member self = member(1, ownKeys.publicKeys(), underlay(1), null);
        Member hub = hub();
        Member other = member(3, WireGuardKeys.generate().publicKeys(), underlay(3), null);
        Netmap netmap = new Netmap(
                ClusterId.of(1),
                1,
                new Revision(5),
                1420,
                List.of(Prefix.parse("10.0.0.0/24"), Prefix.parse("fd00::/64")),
                List.of(self, hub, other),
                null,
                null,
                Topology.HUB,
                new Netmap.SpokeConfig(self.id(), List.of(Prefix.parse("192.168.7.0/24"))));
        DesiredNetwork network = DesiredNetworkFactory.of(netmap, self, ownKeys);
        assertEquals(1, network.peers().size());
        assertEquals(
                List.of("10.0.0.0/24", "10.0.0.2/32", "192.168.7.0/24", "fd00::/64"),
                network.peers().get(0).allowedIps().stream()
                        .map(Prefix::toString)
                        .toList());
    }

    /**
     * Verifies that a route to an advertised subnet is installed unless this host is attached to that subnet. The
     * router advertises three subnets: one attached to this host, one inside an attached subnet, and one that is
     * remote.
     */
    @Test
    void installsSubnetRouteUnlessSubnetIsAttached() {
        Member self = member(1, ownKeys.publicKeys(), underlay(1), null);
        Prefix office = Prefix.parse("192.168.7.0/24");
        Prefix shared = Prefix.parse("192.168.8.0/24");
        Prefix nested = Prefix.parse("172.20.4.0/24");
        Member router = new Member(
                NodeId.of(2),
                new NodeName("router"),
                Role.PEER,
                List.of(Address.parse("10.0.0.2")),
                otherKeys,
                new NodeEndpoints(underlay(2), 51820, 51821),
                Instant.EPOCH,
                null,
                null,
                null,
                List.of(office, shared, nested));
        Netmap netmap = netmap(self, router);
        DesiredNetwork network = DesiredNetworkFactory.of(
                netmap,
                self,
                ownKeys,
                context(
                        Map.of(router.id(), new PeerPath.Direct(null, true, 25)),
                        List.of(shared, Prefix.parse("172.20.0.0/16")),
                        null));
        assertEquals(
                Set.of(office, Prefix.parse("10.0.0.2/32")),
                network.peers().get(0).allowedIps());
        assertEquals(List.of(Prefix.parse("10.0.0.0/24"), office), network.pools());
    }

    private static Member exitNode(long id) {
        return new Member(
                NodeId.of(id),
                new NodeName("exit-" + id),
                Role.PEER,
                List.of(Address.parse("10.0.0." + id)),
                WireGuardKeys.generate().publicKeys(),
                new NodeEndpoints(underlay(id), 51820, 51821),
                Instant.EPOCH,
                null,
                null,
                null,
                List.of(Prefix.parse("0.0.0.0/0"), Prefix.parse("192.168." + id + ".0/24")));
    }

    private static boolean hasDefaultRoute(DesiredPeer peer) {
        return peer.allowedIps().contains(Prefix.parse("0.0.0.0/0"));
    }

    @Test
    void defaultRouteUsesOnlySelectedExitNodeOnDirectPath() {
        Member self = member(1, ownKeys.publicKeys(), underlay(1), null);
        Member first = exitNode(2);
        Member second = exitNode(3);
        Netmap netmap = netmap(self, first, second);
        PeerPath.Direct direct = new PeerPath.Direct(null, true, 25);
        Prefix defaultRoute = Prefix.parse("0.0.0.0/0");

        DesiredNetwork withoutExit = DesiredNetworkFactory.of(
                netmap, self, ownKeys, context(Map.of(first.id(), direct, second.id(), direct), List.of(), null));
        assertTrue(withoutExit.peers().stream().noneMatch(DesiredNetworkFactoryTest::hasDefaultRoute));
        assertFalse(withoutExit.pools().contains(defaultRoute));

        DesiredNetwork withExit = DesiredNetworkFactory.of(
                netmap,
                self,
                ownKeys,
                context(Map.of(first.id(), direct, second.id(), direct), List.of(), second.id()));
        assertFalse(hasDefaultRoute(withExit.peers().get(0)));
        assertTrue(hasDefaultRoute(withExit.peers().get(1)));
        assertTrue(withExit.pools().contains(defaultRoute));

        DesiredNetwork relayed = DesiredNetworkFactory.of(
                netmap,
                self,
                ownKeys,
                context(
                        Map.of(first.id(), direct, second.id(), new PeerPath.Relayed(first.id(), direct)),
                        List.of(),
                        second.id()));
        assertTrue(relayed.peers().stream().noneMatch(DesiredNetworkFactoryTest::hasDefaultRoute));
        assertFalse(relayed.pools().contains(defaultRoute));
        assertTrue(relayed.peers().get(0).allowedIps().contains(Prefix.parse("192.168.3.0/24")));
    }

    @Test
    void onlyRelaysForwardToRemoteSubnetsExcludingDefaultRoute() {
        Member peer = member(1, ownKeys.publicKeys(), underlay(1), null);
        Member hub = hub();
        Member router = exitNode(3);
        Netmap netmap = netmap(peer, hub, router);

        assertEquals(
                new ForwardingConfigurator.Config(
                        true, netmap.pools(), List.of(), List.of(Prefix.parse("192.168.3.0/24"))),
                DesiredNetworkFactory.forwarding(netmap, hub));
        assertEquals(
                new ForwardingConfigurator.Config(
                        false,
                        netmap.pools(),
                        List.of(Prefix.parse("0.0.0.0/0"), Prefix.parse("192.168.3.0/24")),
                        List.of()),
                DesiredNetworkFactory.forwarding(netmap, router));
        assertEquals(
                new ForwardingConfigurator.Config(false, netmap.pools(), List.of(), List.of()),
                DesiredNetworkFactory.forwarding(netmap, peer));
    }
}
