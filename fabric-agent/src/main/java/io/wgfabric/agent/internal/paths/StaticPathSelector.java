package io.wgfabric.agent.internal.paths;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.peering.EndpointCandidate;
import io.wgfabric.protocol.internal.peering.PeerPath;
import io.wgfabric.protocol.internal.peering.Reachability;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Selects the path to a peer when one of the two cannot connect on demand: an agent of an older version, a host without
 * nftables, or a node that runs no agent. Such a pair keeps a permanent tunnel, or goes through a hub. The rules match
 * those of the older agents, because both ends must agree without negotiation. Not thread-safe.
 */
final class StaticPathSelector {
    /** How long a direct tunnel may be without a session before the pair moves to a hub. */
    static final Duration DIRECT_TIMEOUT = Duration.ofSeconds(15);

    /** How long each further endpoint of a peer is tried. Exceeds WireGuard's REKEY_TIMEOUT, to allow one retry. */
    static final Duration CANDIDATE_TIMEOUT = Duration.ofSeconds(8);

    private final Map<NodeId, Instant> lastSession = new HashMap<>();

    /**
     * @param hub the hub between the two nodes, or null if there is none
     * @param isLive whether the direct tunnel has a session
     * @param hasFallenBack whether the pair uses a hub because the direct tunnel failed
     */
    PeerPath select(
            Netmap netmap,
            Member self,
            Member peer,
            @Nullable NodeId hub,
            boolean isLive,
            boolean hasFallenBack,
            Instant now) {
        boolean rotating = self.usesSpare() || peer.usesSpare();
        boolean reachable = Reachability.isDirectlyReachable(self, peer);
        // After an agent restart, a pair that is already on a hub counts as timed out, so that it stays there.
        Instant assumed = hasFallenBack ? now.minus(DIRECT_TIMEOUT) : now;
        Instant since = isLive || (rotating && !hasFallenBack) ? now : lastSession.getOrDefault(peer.id(), assumed);
        lastSession.put(peer.id(), since);
        Duration overdue = Duration.between(since.plus(DIRECT_TIMEOUT), now);

        List<EndpointCandidate> candidates = EndpointCandidate.of(netmap, self, peer);
        long attempt = Math.max(0, overdue.dividedBy(CANDIDATE_TIMEOUT));
        EndpointCandidate candidate = candidates.isEmpty() ? null : candidates.get((int) (attempt % candidates.size()));
        if (!reachable && hub != null) {
            // A hole that an older agent has punched stays in use. The spare interface has none.
            return isLive && !rotating
                    ? new PeerPath.Direct(candidate, true, Reachability.KEEPALIVE_SECONDS)
                    : new PeerPath.ViaHub(hub, null);
        }
        PeerPath.Direct direct = Reachability.initiates(self, peer)
                ? new PeerPath.Direct(candidate, true, Reachability.KEEPALIVE_SECONDS)
                : new PeerPath.Direct(null, false, 0);
        return hub == null || overdue.isNegative() ? direct : new PeerPath.ViaHub(hub, direct);
    }

    void retain(Predicate<NodeId> keep) {
        lastSession.keySet().removeIf(keep.negate());
    }
}
