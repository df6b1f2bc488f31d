package io.wgfabric.agent.wireguard;

import io.wgfabric.api.net.PublicKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Limits the number of concurrent initial WireGuard handshakes and retries lost ones early. Not thread-safe.
 *
 * <p>A keepalive triggers a handshake. If a whole mesh starts together and every node initiates all its handshakes at
 * once, they starve for CPU, are retransmitted and delay each other further. Keepalives are therefore enabled for only
 * a few peers at a time, and for more as those respond. All peers are configured from the start, so real traffic
 * triggers a handshake without queuing. Each node starts with the IDs that follow its own, which spreads the load.
 *
 * <p>An initiation is lost if the responder is not ready, and WireGuard retransmits only after 5 s (REKEY_TIMEOUT).
 * Removing and re-adding a peer restarts the handshake, which is harmless before its first session. The initiator does
 * this a few times with backoff and then leaves retries to WireGuard.
 */
public final class HandshakeRateLimiter {
    /** The maximum number of initial handshakes that this node has in flight. */
    public static final int MAX_CONCURRENT = 16;

    /** The time after which a handshake without a response no longer counts toward the concurrency limit. */
    static final Duration PENDING_TIMEOUT = Duration.ofSeconds(1);

    /** How long each handshake attempt waits for a response before it is retried. */
    private static final List<Duration> RETRY_DELAYS =
            List.of(Duration.ofMillis(400), Duration.ofMillis(900), Duration.ofMillis(1800));

    private record PeerOnInterface(int slot, PublicKey key) {
        static PeerOnInterface of(DesiredPeer peer) {
            return new PeerOnInterface(peer.slot(), Objects.requireNonNull(peer.key(peer.slot())));
        }
    }

    private record Attempt(int number, Instant startedAt) {}

    private final String selfId;
    private Map<PeerOnInterface, Attempt> attempts = new HashMap<>();
    private Map<PeerOnInterface, Instant> startTimes = new HashMap<>();
    private boolean hasQueued;

    public HandshakeRateLimiter(String selfId) {
        this.selfId = selfId;
    }

    /**
     * Limits the number of concurrent initial WireGuard handshakes. Peers that must wait have their keepalives
     * disabled.
     */
    public DesiredWireGuardState pace(DesiredWireGuardState desired, ObservedWireGuardState actual, Instant now) {
        Map<PeerOnInterface, Instant> nextStartTimes = new HashMap<>();
        List<DesiredPeer> candidates = new ArrayList<>();
        int pending = 0;
        for (DesiredPeer peer : desired.peers()) {
            PeerOnInterface peerSlot = PeerOnInterface.of(peer);
            if (!isPaced(peer) || hasHandshake(peerSlot, actual)) {
                continue;
            }
            Instant startedAt = startTimes.get(peerSlot);
            if (startedAt == null) {
                candidates.add(peer);
            } else {
                nextStartTimes.put(peerSlot, startedAt);
                pending += now.isBefore(startedAt.plus(PENDING_TIMEOUT)) ? 1 : 0;
            }
        }
        candidates.sort(Comparator.comparing((DesiredPeer peer) -> peer.nodeId().compareTo(selfId) < 0)
                .thenComparing(DesiredPeer::nodeId));
        int capacity = Math.max(0, Math.min(MAX_CONCURRENT - pending, candidates.size()));
        candidates.subList(0, capacity).forEach(peer -> nextStartTimes.put(PeerOnInterface.of(peer), now));
        startTimes = nextStartTimes;
        Set<DesiredPeer> deferred = Set.copyOf(candidates.subList(capacity, candidates.size()));
        hasQueued = !deferred.isEmpty();
        return deferred.isEmpty()
                ? desired
                : desired.withPeers(desired.peers().stream()
                        .map(peer -> deferred.contains(peer) ? peer.withKeepalive(0) : peer)
                        .toList());
    }

    /**
     * Returns whether a peer's first handshake is subject to the limit on concurrent handshakes. Probed paths are
     * exempt.
     */
    private static boolean isPaced(DesiredPeer peer) {
        return peer.initiator()
                && peer.psk(peer.slot()) != null
                && peer.keepaliveSeconds() > 0
                && !peer.allowedIps().isEmpty()
                && peer.endpoint(peer.slot()) != null;
    }

    private static boolean hasHandshake(PeerOnInterface peerSlot, ObservedWireGuardState actual) {
        ObservedPeerState entry = actual.slot(peerSlot.slot()).peers().get(peerSlot.key());
        return entry != null && entry.lastHandshake() != null;
    }

    /**
     * Returns the WireGuard configuration changes that retry stalled handshakes. Only initial handshakes are retried.
     *
     * @param desired the result of {@link #pace}
     * @param reader re-reads the interfaces, because a handshake may have completed in the meantime, and removing that
     *     peer would destroy a session that the remote end already uses
     */
    public List<WireGuardChange> retry(
            DesiredWireGuardState desired,
            ObservedWireGuardState actual,
            Supplier<ObservedWireGuardState> reader,
            Instant now) {
        List<DesiredPeer> due = new ArrayList<>();
        Map<PeerOnInterface, Attempt> nextAttempts = new HashMap<>();
        for (DesiredPeer peer : desired.peers()) {
            PeerOnInterface peerSlot = PeerOnInterface.of(peer);
            if (!isPaced(peer) || !isAwaitingHandshake(peerSlot, actual)) {
                continue;
            }
            Attempt attempt = attempts.getOrDefault(peerSlot, new Attempt(0, now));
            if (attempt.number() < RETRY_DELAYS.size()
                    && !now.isBefore(attempt.startedAt().plus(RETRY_DELAYS.get(attempt.number())))) {
                due.add(peer);
                attempt = new Attempt(attempt.number() + 1, now);
            }
            nextAttempts.put(peerSlot, attempt);
        }
        attempts = nextAttempts;
        return due.isEmpty() ? List.of() : recreatePeers(due, reader.get());
    }

    private static List<WireGuardChange> recreatePeers(List<DesiredPeer> due, ObservedWireGuardState actual) {
        List<WireGuardChange> changes = new ArrayList<>();
        for (DesiredPeer peer : due) {
            int slot = peer.slot();
            PublicKey key = Objects.requireNonNull(peer.key(slot));
            if (isAwaitingHandshake(new PeerOnInterface(slot, key), actual)) {
                changes.add(new WireGuardChange.RemovePeer(slot, key));
                PresharedKey psk = Objects.requireNonNull(peer.psk(slot));
                var config = new PeerConfig(key, peer.allowedIps(), peer.endpoint(slot), peer.keepaliveSeconds(), psk);
                changes.add(new WireGuardChange.AddPeer(slot, config));
            }
        }
        return changes;
    }

    private static boolean isAwaitingHandshake(PeerOnInterface peerSlot, ObservedWireGuardState actual) {
        ObservedPeerState entry = actual.slot(peerSlot.slot()).peers().get(peerSlot.key());
        return entry != null && entry.lastHandshake() == null;
    }

    /** Returns whether any new peer still needs a WireGuard handshake. */
    public boolean isWaiting() {
        return hasQueued || attempts.values().stream().anyMatch(attempt -> attempt.number() < RETRY_DELAYS.size());
    }
}
