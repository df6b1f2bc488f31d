package io.wgfabric.agent.internal.wireguard;

import static io.wgfabric.agent.internal.TestFixtures.desiredPeer;
import static io.wgfabric.agent.internal.TestFixtures.testPsk;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.PresharedKey;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ReconcilerTest {
    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
    private static final Instant RECENTLY = NOW.minusSeconds(60);
    private static final Instant LONG_AGO = NOW.minusSeconds(181);
    private static final Address V4 = Address.parse("100.64.0.1");
    private static final Prefix PEER_V4 = Prefix.parse("100.64.0.2/32");
    private static final Prefix PEER_V6 = Prefix.parse("fd77::2/128");
    private static final Set<Prefix> PEER_IPS = Set.of(PEER_V4, PEER_V6);
    private static final Endpoint ENDPOINT_A = Endpoint.parse("192.0.2.2:51820");
    private static final Endpoint ENDPOINT_B = Endpoint.parse("198.51.100.2:4000");
    private static final InterfaceKeyAndPort MAIN = key(1, 51820);
    private static final InterfaceKeyAndPort NEXT_MAIN = key(2, 51820);
    private static final InterfaceKeyAndPort SPARE = key(3, 51821);
    private static final PublicKey PEER_MAIN = key(4, 1).privateKey().publicKey();
    private static final PublicKey PEER_SPARE = key(5, 1).privateKey().publicKey();
    private static final PublicKey PEER_NEXT = key(6, 1).privateKey().publicKey();

    private final FakeWireGuardBackend backend = new FakeWireGuardBackend();

    private static InterfaceKeyAndPort key(int seed, int port) {
        byte[] bytes = new byte[PrivateKey.BYTES];
        bytes[1] = (byte) seed;
        return new InterfaceKeyAndPort(PrivateKey.of(bytes), port);
    }

    private static DesiredPeer asInitiator(int slot, PublicKey main) {
        return desiredPeer("b", PEER_IPS, main, PEER_SPARE, slot, true, ENDPOINT_A, ENDPOINT_B, 25);
    }

    private static DesiredPeer asResponder(int slot) {
        return desiredPeer("b", PEER_IPS, PEER_MAIN, PEER_SPARE, slot, false, ENDPOINT_A, ENDPOINT_B, 25);
    }

    private static DesiredWireGuardState network(
            InterfaceKeyAndPort main, @Nullable InterfaceKeyAndPort spare, DesiredPeer... peers) {
        List<Address> addresses = List.of(V4, Address.parse("fd77::1"));
        List<Prefix> pools = List.of(Prefix.parse("100.64.0.0/16"), Prefix.parse("fd77::/48"));
        return new DesiredWireGuardState(addresses, pools, 1420, main, spare, List.of(peers));
    }

    private ReconcilePlan apply(DesiredWireGuardState desired) {
        ReconcilePlan plan = Reconciler.reconcile(desired, backend.read(), NOW);
        backend.apply(plan.changes());
        return plan;
    }

    private ObservedPeerState peer(int slot, PublicKey key) {
        ObservedPeerState peer = backend.read().slot(slot).peers().get(key);
        assertNotNull(peer);
        return peer;
    }

    @Test
    void configuresNewNodeInOnePass() {
        ReconcilePlan plan = apply(network(MAIN, null, asInitiator(0, PEER_MAIN)));
        assertFalse(plan.isConverged());
        assertEquals(new ReconcilePlan(List.of(), Set.of()), apply(network(MAIN, null, asInitiator(0, PEER_MAIN))));
        assertFalse(backend.read().spare().exists());
        assertEquals(2, backend.read().main().routes().size());
    }

    @Test
    void exitNodeCannotSendAsAnotherNodeOnTheSpareInterface() {
        Set<Prefix> routes = Set.of(PEER_V4, Prefix.parse("0.0.0.0/0"), Prefix.parse("::/0"));
        apply(network(
                MAIN, SPARE, desiredPeer("b", routes, PEER_MAIN, PEER_SPARE, 1, true, ENDPOINT_A, ENDPOINT_B, 25)));
        Set<Prefix> allowed = peer(1, PEER_SPARE).allowedIps();
        assertEquals(
                List.of("100.63.255.255", "100.64.0.2", "100.65.0.0", "2001:db8::1"),
                Stream.of("100.63.255.255", "100.64.0.2", "100.64.0.3", "100.65.0.0", "fd77::3", "2001:db8::1")
                        .filter(source -> allowed.stream().anyMatch(prefix -> prefix.contains(Address.parse(source))))
                        .toList());
    }

    @Test
    void onlyInitiatorSetsEndpointAndKeepalive() {
        apply(network(MAIN, null, asInitiator(0, PEER_MAIN)));
        assertEquals(ENDPOINT_A, peer(0, PEER_MAIN).endpoint());
        assertEquals(25, peer(0, PEER_MAIN).keepaliveSeconds());
        backend.tearDown();
        apply(network(MAIN, null, asResponder(0)));
        assertEquals(new ObservedPeerState(PEER_IPS, null, 0, null, 0, 0), peer(0, PEER_MAIN));
    }

    @Test
    void keepsEndpointOfLiveSession() {
        apply(network(MAIN, null, asInitiator(0, PEER_MAIN)));
        backend.apply(List.of(new WireGuardChange.SetEndpoint(0, PEER_MAIN, ENDPOINT_B)));
        backend.handshake(0, PEER_MAIN, RECENTLY);
        assertEquals(
                List.of(), apply(network(MAIN, null, asInitiator(0, PEER_MAIN))).changes());
        backend.handshake(0, PEER_MAIN, LONG_AGO);
        assertEquals(
                List.of(new WireGuardChange.SetEndpoint(0, PEER_MAIN, ENDPOINT_A)),
                apply(network(MAIN, null, asInitiator(0, PEER_MAIN))).changes());
    }

    @Test
    void addsNewPeerKeyBeforeRemovingOld() {
        apply(network(MAIN, null, asInitiator(0, PEER_MAIN)));
        PeerConfig added = new PeerConfig(PEER_NEXT, PEER_IPS, ENDPOINT_A, 25);
        assertEquals(
                List.of(new WireGuardChange.AddPeer(0, added), new WireGuardChange.RemovePeer(0, PEER_MAIN)),
                apply(network(MAIN, null, asInitiator(0, PEER_NEXT))).changes());
    }

    @Test
    void movesPrefixBetweenPeersWithoutReplacingAllowedIps() {
        DesiredPeer both = desiredPeer("b", PEER_IPS, PEER_MAIN, null, 0, false, null, null, 0);
        DesiredPeer none = desiredPeer("c", Set.of(), PEER_NEXT, null, 0, false, null, null, 0);
        DesiredPeer less = desiredPeer("b", Set.of(PEER_V4), PEER_MAIN, null, 0, false, null, null, 0);
        DesiredPeer more = desiredPeer("c", Set.of(PEER_V6), PEER_NEXT, null, 0, false, null, null, 0);
        apply(network(MAIN, null, both, none));
        assertEquals(
                List.of(new WireGuardChange.AddAllowedIps(0, PEER_NEXT, Set.of(PEER_V6), Set.of(PEER_V6))),
                apply(network(MAIN, null, less, more)).changes());
        assertEquals(
                List.of(new WireGuardChange.ReplaceAllowedIps(0, PEER_NEXT, Set.of())),
                apply(network(MAIN, null, less, none)).changes());
    }

    @Test
    void migratesPeerAfterHandshakeOnTargetInterface() {
        apply(network(MAIN, SPARE, asInitiator(0, PEER_MAIN)));
        backend.handshake(0, PEER_MAIN, RECENTLY);
        DesiredWireGuardState moved = network(MAIN, SPARE, asInitiator(1, PEER_MAIN));
        assertEquals(
                List.of(new WireGuardChange.SetKeepalive(1, PEER_SPARE, 25)),
                apply(moved).changes());
        assertEquals(new ReconcilePlan(List.of(), Set.of("b")), apply(moved));
        backend.handshake(1, PEER_SPARE, NOW);
        assertEquals(
                List.of(
                        new WireGuardChange.SetKeepalive(0, PEER_MAIN, 0),
                        new WireGuardChange.PutRoute(1, PEER_V4, V4, 0),
                        new WireGuardChange.PutRoute(1, PEER_V6, Address.parse("fd77::1"), 0)),
                apply(moved).changes());
        assertTrue(apply(moved).isConverged());
    }

    @Test
    void migratesPeerWithoutLiveSessionImmediately() {
        apply(network(MAIN, SPARE, asResponder(0)));
        backend.handshake(0, PEER_MAIN, LONG_AGO);
        apply(network(MAIN, SPARE, asResponder(1)));
        assertEquals(PEER_IPS, backend.read().spare().routes().keySet());
    }

    @Test
    void enablesKeepaliveTemporarilyDuringMigration() {
        DesiredPeer onMain =
                desiredPeer("b", Set.of(PEER_V4), PEER_MAIN, PEER_SPARE, 0, true, ENDPOINT_A, ENDPOINT_B, 0);
        DesiredPeer onSpare =
                desiredPeer("b", Set.of(PEER_V4), PEER_MAIN, PEER_SPARE, 1, true, ENDPOINT_A, ENDPOINT_B, 0);
        apply(network(MAIN, SPARE, onMain));
        assertEquals(0, peer(0, PEER_MAIN).keepaliveSeconds());
        backend.handshake(0, PEER_MAIN, RECENTLY);
        apply(network(MAIN, SPARE, onSpare));
        assertTrue(peer(1, PEER_SPARE).keepaliveSeconds() > 0);
        backend.handshake(1, PEER_SPARE, NOW);
        apply(network(MAIN, SPARE, onSpare));
        assertEquals(0, peer(1, PEER_SPARE).keepaliveSeconds());
        assertTrue(apply(network(MAIN, SPARE, onSpare)).isConverged());
    }

    @Test
    void newPrivateKeyResetsPeersInSameChange() {
        moveToSpare();
        ReconcilePlan plan = apply(network(NEXT_MAIN, SPARE, asInitiator(1, PEER_MAIN)));
        PeerConfig recreated = new PeerConfig(PEER_MAIN, PEER_IPS, ENDPOINT_A, 0);
        assertEquals(
                List.of(new WireGuardChange.SetPrivateKey(0, NEXT_MAIN.privateKey(), 51820, List.of(recreated))),
                plan.changes());
        assertEquals(null, peer(0, PEER_MAIN).lastHandshake());
    }

    @Test
    void migratesBackOnlyAfterHandshakeWithNewKey() {
        moveToSpare();
        apply(network(NEXT_MAIN, SPARE, asInitiator(1, PEER_MAIN)));
        DesiredWireGuardState backOnMain = network(NEXT_MAIN, SPARE, asInitiator(0, PEER_MAIN));
        apply(backOnMain);
        assertEquals(new ReconcilePlan(List.of(), Set.of("b")), apply(backOnMain));
        assertEquals(2, backend.read().spare().routes().size());
        backend.handshake(0, PEER_MAIN, NOW);
        apply(backOnMain);
        assertTrue(apply(backOnMain).isConverged());
        assertEquals(Set.of(), backend.read().spare().routes().keySet());
    }

    @Test
    void defersKeyChangeUntilPeersHaveMigrated() {
        apply(network(MAIN, SPARE, asInitiator(0, PEER_MAIN)));
        backend.handshake(0, PEER_MAIN, RECENTLY);
        DesiredWireGuardState tooEarly = network(NEXT_MAIN, SPARE, asInitiator(1, PEER_MAIN));
        apply(tooEarly);
        assertEquals(new ReconcilePlan(List.of(), Set.of("b")), apply(tooEarly));
        assertEquals(MAIN.privateKey().publicKey(), backend.read().main().publicKey());
        backend.handshake(1, PEER_SPARE, NOW);
        apply(tooEarly);
        assertTrue(apply(tooEarly).isConverged());
        assertEquals(NEXT_MAIN.privateKey().publicKey(), backend.read().main().publicKey());
    }

    @Test
    void keepsSpareInterfaceUntilUnused() {
        moveToSpare();
        backend.handshake(0, PEER_MAIN, LONG_AGO);
        DesiredPeer onMain = desiredPeer("b", PEER_IPS, PEER_MAIN, null, 0, true, ENDPOINT_A, null, 25);
        DesiredWireGuardState withoutSpare = network(MAIN, null, onMain);
        apply(withoutSpare);
        assertEquals(new ReconcilePlan(List.of(), Set.of("b")), apply(withoutSpare));
        assertTrue(backend.read().spare().exists());
        backend.handshake(0, PEER_MAIN, NOW);
        apply(withoutSpare);
        assertTrue(apply(withoutSpare).isConverged());
        assertTrue(
                backend.read().spare().exists(),
                "the spare interface should remain while the peer may still send to it");
        assertEquals(0, peer(1, PEER_SPARE).keepaliveSeconds());
        backend.handshake(1, PEER_SPARE, LONG_AGO);
        apply(withoutSpare);
        assertFalse(backend.read().spare().exists());
        assertTrue(apply(withoutSpare).isConverged());
    }

    @Test
    void defaultRouteStaysOnDrainingSpareUntilMainHasSession() {
        Set<Prefix> routes = Set.of(PEER_V4, Prefix.parse("0.0.0.0/0"));
        IntFunction<DesiredPeer> exitNode =
                slot -> desiredPeer("b", routes, PEER_MAIN, PEER_SPARE, slot, true, ENDPOINT_A, ENDPOINT_B, 25);
        apply(network(MAIN, SPARE, exitNode.apply(1)));
        backend.handshake(1, PEER_SPARE, RECENTLY);

        apply(network(MAIN, null, exitNode.apply(0)));

        assertEquals(routes, backend.read().spare().routes().keySet());
    }

    @Test
    void removesFormerMemberFromDrainingSpare() {
        moveToSpare();
        assertTrue(apply(network(MAIN, null)).changes().contains(new WireGuardChange.RemovePeer(1, PEER_SPARE)));
        assertFalse(backend.read().spare().exists());
    }

    @Test
    void forcedKeyChangeDoesNotWaitForMigration() {
        apply(network(MAIN, SPARE, asInitiator(0, PEER_MAIN)));
        backend.handshake(0, PEER_MAIN, RECENTLY);
        InterfaceKeyAndPort forced = new InterfaceKeyAndPort(NEXT_MAIN.privateKey(), NEXT_MAIN.listenPort(), true);
        apply(network(forced, SPARE, asInitiator(1, PEER_MAIN)));
        assertEquals(NEXT_MAIN.privateKey().publicKey(), backend.read().main().publicKey());
        assertTrue(apply(network(forced, SPARE, asInitiator(1, PEER_MAIN))).isConverged());
    }

    @Test
    void recreatesDeletedInterface() {
        apply(network(MAIN, null, asInitiator(0, PEER_MAIN)));
        ObservedWireGuardState before = backend.read();
        backend.tearDown();
        apply(network(MAIN, null, asInitiator(0, PEER_MAIN)));
        assertEquals(before, backend.read());
    }

    private void moveToSpare() {
        apply(network(MAIN, SPARE, asInitiator(0, PEER_MAIN)));
        backend.handshake(0, PEER_MAIN, RECENTLY);
        backend.handshake(1, PEER_SPARE, RECENTLY);
        apply(network(MAIN, SPARE, asInitiator(1, PEER_MAIN)));
        assertTrue(apply(network(MAIN, SPARE, asInitiator(1, PEER_MAIN))).isConverged());
    }

    private static DesiredPeer withPsks(int slot, @Nullable PresharedKey main, @Nullable PresharedKey spare) {
        return new DesiredPeer(
                "b", PEER_IPS, PEER_MAIN, PEER_SPARE, slot, ENDPOINT_A, ENDPOINT_B, 25, main, spare, false, 0, 0);
    }

    @Test
    void peerWithUnknownPskStaysPending() {
        ReconcilePlan plan = apply(network(MAIN, null, withPsks(0, null, PresharedKey.NONE)));
        assertEquals(Set.of("b"), plan.pendingPeers());
        assertTrue(backend.read().main().peers().isEmpty());
        plan = apply(network(MAIN, null, withPsks(0, null, PresharedKey.NONE)));
        assertEquals(new ReconcilePlan(List.of(), Set.of("b")), plan);
        apply(network(MAIN, null, withPsks(0, testPsk(1), PresharedKey.NONE)));
        assertEquals(testPsk(1), peer(0, PEER_MAIN).presharedKey());
        assertTrue(apply(network(MAIN, null, withPsks(0, testPsk(1), PresharedKey.NONE)))
                .isConverged());
    }

    @Test
    void pskChangeUpdatesOnlyPsk() {
        apply(network(MAIN, null, withPsks(0, testPsk(1), PresharedKey.NONE)));
        backend.handshake(0, PEER_MAIN, RECENTLY);
        ReconcilePlan plan = apply(network(MAIN, null, withPsks(0, testPsk(2), PresharedKey.NONE)));
        assertEquals(List.of(new WireGuardChange.SetPresharedKey(0, PEER_MAIN, testPsk(2))), plan.changes());
        assertEquals(RECENTLY, peer(0, PEER_MAIN).lastHandshake());
        backend.apply(List.of(new WireGuardChange.SetPresharedKey(0, PEER_MAIN, PresharedKey.NONE)));
        plan = apply(network(MAIN, null, withPsks(0, testPsk(2), PresharedKey.NONE)));
        assertEquals(List.of(new WireGuardChange.SetPresharedKey(0, PEER_MAIN, testPsk(2))), plan.changes());
    }

    @Test
    void defersMigrationUntilPskIsKnown() {
        apply(network(MAIN, null, withPsks(0, PresharedKey.NONE, null)));
        backend.handshake(0, PEER_MAIN, RECENTLY);
        ReconcilePlan plan = apply(network(MAIN, SPARE, withPsks(1, PresharedKey.NONE, null)));
        assertEquals(Set.of("b"), plan.pendingPeers());
        assertTrue(backend.read().spare().peers().isEmpty());
        assertTrue(backend.read().spare().routes().isEmpty());
        apply(network(MAIN, SPARE, withPsks(1, PresharedKey.NONE, testPsk(1))));
        assertEquals(testPsk(1), peer(1, PEER_SPARE).presharedKey());
        backend.handshake(1, PEER_SPARE, RECENTLY);
        apply(network(MAIN, SPARE, withPsks(1, PresharedKey.NONE, testPsk(1))));
        assertEquals(2, backend.read().spare().routes().size());
    }

    @Test
    void keyChangeKeepsOnlyPeersWithKnownPsk() {
        apply(network(MAIN, null, withPsks(0, testPsk(1), PresharedKey.NONE)));
        apply(network(NEXT_MAIN, null, withPsks(0, testPsk(2), PresharedKey.NONE)));
        assertEquals(testPsk(2), peer(0, PEER_MAIN).presharedKey());
        apply(network(MAIN, null, withPsks(0, null, PresharedKey.NONE)));
        assertTrue(backend.read().main().peers().isEmpty());
    }

    /**
     * Tests the handling of a peer whose PSK is unknown. This happens when a node has lost its stored PSKs and cannot
     * reach a manager.
     */
    @Test
    void keepsPeerWithUnknownPskOnlyIfEntryHasOne() {
        apply(network(MAIN, null, withPsks(0, testPsk(1), PresharedKey.NONE)));
        backend.handshake(0, PEER_MAIN, RECENTLY);
        assertEquals(
                new ReconcilePlan(List.of(), Set.of()),
                apply(network(MAIN, null, withPsks(0, null, PresharedKey.NONE))));
        backend.apply(List.of(new WireGuardChange.SetPresharedKey(0, PEER_MAIN, PresharedKey.NONE)));
        ReconcilePlan plan = apply(network(MAIN, null, withPsks(0, null, PresharedKey.NONE)));
        assertEquals(new ReconcilePlan(List.of(new WireGuardChange.RemovePeer(0, PEER_MAIN)), Set.of("b")), plan);
    }
}
