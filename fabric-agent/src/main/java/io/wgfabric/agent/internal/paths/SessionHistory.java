package io.wgfabric.agent.internal.paths;

import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the WireGuard sessions that peers may still use. When this node loses its sessions, as in a reboot, its
 * peers keep encrypting with them, and WireGuard notices only after 15 s of lost packets. The agent therefore starts a
 * handshake with each of those peers. Not thread-safe.
 */
final class SessionHistory {
    private final Map<PublicKey, PathReport.Session> sessions = new TreeMap<>();

    SessionHistory(List<PathReport.Session> stored) {
        stored.forEach(session -> sessions.put(session.peer(), session));
    }

    /**
     * Records the state of a peer's entry, and returns whether its session was lost.
     *
     * @param own the interface's key, now or after this pass
     * @param entry the peer's entry under that key, or null if there is none
     */
    boolean isLost(PublicKey own, PublicKey peer, @Nullable ObservedPeerState entry, Instant now) {
        Instant handshake = entry == null ? null : entry.lastHandshake();
        if (handshake != null) {
            sessions.put(peer, new PathReport.Session(own, peer, handshake));
            return false;
        }
        PathReport.Session last = sessions.get(peer);
        return last != null && last.own().equals(own) && isUsable(last, now);
    }

    boolean hasUsable(PublicKey peer, Instant now) {
        PathReport.Session last = sessions.get(peer);
        return last != null && isUsable(last, now);
    }

    /** Forgets the peers that have left the netmap, so that no file keeps the key of a node that the policy hides. */
    void retainMembersOf(Netmap netmap) {
        sessions.keySet()
                .retainAll(netmap.members().stream()
                        .map(member -> member.keys().main())
                        .filter(sessions::containsKey)
                        .collect(Collectors.toSet()));
    }

    List<PathReport.Session> usable(Instant now) {
        sessions.values().removeIf(session -> !isUsable(session, now));
        return List.copyOf(sessions.values());
    }

    private static boolean isUsable(PathReport.Session session, Instant now) {
        return Duration.between(session.handshake(), now).abs().compareTo(ObservedPeerState.SESSION_LIFETIME) < 0;
    }
}
