package io.wgfabric.agent.wireguard;

import static io.wgfabric.agent.TestFixtures.addresses;
import static io.wgfabric.agent.TestFixtures.mainOnly;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class HandshakeRateLimiterTest {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final Set<Prefix> ALLOWED = Set.of(Prefix.parse("10.0.0.2/32"));
    private static final Endpoint ENDPOINT = Endpoint.parse("192.0.2.2:51820");

    private final PublicKey peerKey = PrivateKey.generate(new SecureRandom()).publicKey();
    private final HandshakeRateLimiter pacer = new HandshakeRateLimiter("self");

    private DesiredWireGuardState desired(boolean initiator) {
        DesiredPeer peer = initiator
                ? new DesiredPeer("n", ALLOWED, peerKey, null, ObservedWireGuardState.MAIN, true, ENDPOINT, null, 25)
                : new DesiredPeer("n", ALLOWED, peerKey, null, ObservedWireGuardState.MAIN, false, null, null, 0);
        return network(List.of(peer));
    }

    private static DesiredWireGuardState network(List<DesiredPeer> peers) {
        InterfaceKeyAndPort key = new InterfaceKeyAndPort(PrivateKey.generate(new SecureRandom()), 51820);
        return new DesiredWireGuardState(addresses("10.0.0.1"), List.of(), 1420, key, null, peers);
    }

    private ObservedWireGuardState actual(@Nullable Instant handshake) {
        return mainOnly(null, Map.of(peerKey, new ObservedPeerState(ALLOWED, ENDPOINT, 25, handshake, 0, 148)));
    }

    private int retriesAt(boolean initiator, @Nullable Instant handshake, long millis) {
        return retriesAt(initiator, handshake, handshake, millis);
    }

    private int retriesAt(
            boolean initiator, @Nullable Instant handshake, @Nullable Instant laterHandshake, long millis) {
        List<WireGuardChange> changes = pacer.retry(
                desired(initiator), actual(handshake), () -> actual(laterHandshake), START.plusMillis(millis));
        if (!changes.isEmpty()) {
            assertEquals(2, changes.size());
            assertInstanceOf(WireGuardChange.RemovePeer.class, changes.get(0));
            assertInstanceOf(WireGuardChange.AddPeer.class, changes.get(1));
        }
        return changes.size() / 2;
    }

    @Test
    void retriesMissingHandshakeThreeTimes() {
        int count = 0;
        for (long millis = 0; millis <= 60_000; millis += 50) {
            count += retriesAt(true, null, millis);
        }
        assertEquals(3, count);
        assertFalse(pacer.isWaiting());
    }

    @Test
    void doesNotRetryAfterHandshake() {
        retriesAt(true, null, 0);
        assertTrue(pacer.isWaiting());
        for (long millis = 50; millis <= 60_000; millis += 50) {
            assertEquals(0, retriesAt(true, START, millis));
        }
        assertFalse(pacer.isWaiting());
    }

    @Test
    void keepsSessionIfHandshakeCompletesBeforeRetry() {
        for (long millis = 0; millis <= 60_000; millis += 50) {
            assertEquals(0, retriesAt(true, null, START, millis));
        }
    }

    @Test
    void responderDoesNotRetry() {
        for (long millis = 0; millis <= 60_000; millis += 50) {
            assertEquals(0, retriesAt(false, null, millis));
        }
    }

    private static final int PEER_COUNT = 40;
    private static final List<PublicKey> KEYS = IntStream.range(0, PEER_COUNT)
            .mapToObj(number -> PrivateKey.generate(new SecureRandom()).publicKey())
            .toList();

    private static DesiredPeer peer(int number) {
        String id = String.format(Locale.ROOT, "n%02d", number);
        Set<Prefix> allowed = Set.of(Prefix.parse("10.0.1." + number + "/32"));
        return new DesiredPeer(
                id, allowed, KEYS.get(number), null, ObservedWireGuardState.MAIN, true, ENDPOINT, null, 25);
    }

    private static DesiredWireGuardState mesh() {
        return network(IntStream.range(0, PEER_COUNT)
                .mapToObj(HandshakeRateLimiterTest::peer)
                .toList());
    }

    /** Returns a state in which all peers are configured and the given ones have completed a handshake. */
    private static ObservedWireGuardState withHandshakes(Set<Integer> numbers) {
        Map<PublicKey, ObservedPeerState> peers = new HashMap<>();
        for (int number = 0; number < PEER_COUNT; number++) {
            Instant handshake = numbers.contains(number) ? START : null;
            peers.put(KEYS.get(number), new ObservedPeerState(peer(number).allowedIps(), ENDPOINT, 0, handshake, 0, 0));
        }
        return mainOnly(null, peers);
    }

    private static Set<Integer> started(DesiredWireGuardState paced) {
        return IntStream.range(0, PEER_COUNT)
                .filter(number -> paced.peers().get(number).keepaliveSeconds() > 0)
                .boxed()
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @Test
    void limitsConcurrentHandshakes() {
        HandshakeRateLimiter meshPacer = new HandshakeRateLimiter("n30");
        Set<Integer> started = started(meshPacer.pace(mesh(), withHandshakes(Set.of()), START));
        assertEquals(HandshakeRateLimiter.MAX_CONCURRENT, started.size());
        assertTrue(
                started.contains(30) && started.contains(39) && started.contains(0),
                "handshakes should start at the node's own ID: " + started);
        assertEquals(started, started(meshPacer.pace(mesh(), withHandshakes(Set.of()), START.plusMillis(60))));
        assertTrue(meshPacer.isWaiting());

        Set<Integer> next = started(meshPacer.pace(mesh(), withHandshakes(Set.of(30, 31)), START.plusMillis(120)));
        assertEquals(
                HandshakeRateLimiter.MAX_CONCURRENT + 2,
                next.size(),
                "peers that completed a handshake should keep their keepalive");
        assertTrue(next.containsAll(started));
    }

    @Test
    void unresponsivePeersDoNotBlockQueue() {
        HandshakeRateLimiter meshPacer = new HandshakeRateLimiter("n00");
        Set<Integer> started = Set.of();
        int rounds = 0;
        for (; started.size() < PEER_COUNT; rounds++) {
            assertTrue(
                    rounds <= PEER_COUNT / HandshakeRateLimiter.MAX_CONCURRENT,
                    "pacing should finish within the expected number of rounds");
            Instant now = START.plus(HandshakeRateLimiter.PENDING_TIMEOUT.multipliedBy(rounds));
            Set<Integer> next = started(meshPacer.pace(mesh(), withHandshakes(Set.of()), now));
            assertTrue(next.containsAll(started), "started handshakes should not be stopped");
            started = next;
        }
        assertEquals(1 + (PEER_COUNT - 1) / HandshakeRateLimiter.MAX_CONCURRENT, rounds);
    }

    @Test
    void pacingChangesOnlyKeepalives() {
        DesiredWireGuardState mesh = mesh();
        DesiredWireGuardState paced = pacer.pace(mesh, withHandshakes(Set.of()), START);
        assertEquals(
                mesh.peers(),
                paced.peers().stream().map(peer -> peer.withKeepalive(25)).toList());
        Set<Integer> all = IntStream.range(0, PEER_COUNT).boxed().collect(Collectors.toSet());
        assertEquals(mesh.peers(), pacer.pace(mesh, withHandshakes(all), START).peers());
        assertFalse(pacer.isWaiting());
        DesiredWireGuardState responder = desired(false);
        assertEquals(
                responder.peers(), pacer.pace(responder, actual(null), START).peers());
    }
}
