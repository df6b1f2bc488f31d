package io.wgfabric.agent.paths;

import static io.wgfabric.agent.paths.Paths.AT_REST;
import static io.wgfabric.agent.paths.Paths.GET_READY;
import static io.wgfabric.agent.paths.Paths.HEAD_START;
import static io.wgfabric.agent.paths.Paths.KEEPALIVE_SECONDS;
import static io.wgfabric.agent.paths.Paths.MOVE_AFTER;
import static io.wgfabric.agent.paths.Paths.PATIENCE;
import static io.wgfabric.agent.paths.Paths.TRY;
import static io.wgfabric.agent.paths.Paths.initiates;
import static io.wgfabric.agent.paths.Paths.meetsAnyway;

import io.wgfabric.agent.wireguard.ActualNetwork;
import io.wgfabric.agent.wireguard.ActualPeer;
import io.wgfabric.api.Address;
import io.wgfabric.api.InterfaceSlot;
import io.wgfabric.api.NodeEndpoints;
import io.wgfabric.api.NodeId;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides the paths of all pairs, or of some, at one moment; {@link Paths} has the rules in words. The fields that are not
 * private are its results. Confined to one thread.
 */
final class Round {
    /**
     * The shorter time in a small mesh, where few nodes wait for their first handshakes: this, and
     * {@link #PATIENCE_EACH} for each node.
     */
    private static final Duration PATIENCE_ALONE = Duration.ofSeconds(5);

    private static final Duration PATIENCE_EACH = Duration.ofMillis(100);

    /**
     * The pause between two attempts of a pair whose NATs use one port for all destinations. Other pairs might never
     * meet, and try it less often.
     */
    private static final Duration AGAIN = Duration.ofMinutes(1);

    private static final Duration AGAIN_RARELY = Duration.ofMinutes(5);

    /** The pause between two attempts after a direct path has just died, since it may come back soon. */
    private static final Duration AGAIN_SOON = Duration.ofSeconds(15);

    private static final Duration SOON = Duration.ofMinutes(3);

    /** The number of relays that are watched, however many hubs there are. */
    private static final int RELAYS_WATCHED = 4;

    private static final Duration ATTENTIVE = Duration.ofSeconds(2);
    private static final Duration LISTENING_EACH = Duration.ofMillis(15);
    private static final Duration DOUBTING = Duration.ofMillis(150);
    private static final Duration TRYING = Duration.ofMillis(250);
    private static final Duration TRYING_HARD = Duration.ofMillis(60);

    /** The state of a pair as WireGuard reports it, both planes together. */
    private record Session(@Nullable Instant handshake, boolean live, long received, long sent) {}

    private final Map<NodeId, Pair> pairs;
    private final Member self;
    private final ActualNetwork actual;
    private final Function<NodeId, Echo> echoes;
    private final Instant now;
    private final Relays relays;
    private final boolean isSpoke;
    final @Nullable NodeId hub;
    private final Netmap netmap;
    private final Map<NodeId, Session> sessions = new HashMap<>();
    final Map<NodeId, Pair> known = new HashMap<>();
    final Set<NodeId> watched = new TreeSet<>();
    final Set<NodeId> doubted = new TreeSet<>();
    final Set<NodeId> left = new TreeSet<>();
    final List<NodeId> alive;
    private final int size;
    Duration pause = AT_REST;

    @Nullable Instant moveAt;

    /** @param pairs what earlier rounds have left */
    Round(
            Map<NodeId, Pair> pairs,
            Netmap netmap,
            Netmap part,
            Member self,
            ActualNetwork actual,
            Function<NodeId, Echo> echoes,
            Instant now) {
        this.pairs = pairs;
        this.self = self;
        this.actual = actual;
        this.echoes = echoes;
        this.now = now;
        relays = new Relays(part);
        this.netmap = netmap;
        size = netmap.agents().size();
        isSpoke = netmap.isHubAndSpoke() && !self.isHub();
        hear(part);
        alive = relays.first(Integer.MAX_VALUE).stream().filter(this::isAlive).toList();
        hub = isSpoke ? relays.hubOf(self.id(), this::isAlive).orElse(null) : null;
        if (hub != null) {
            watched.add(hub);
            pause = ATTENTIVE;
        }
    }

    /**
     * Whether a node has this address in the fabric. A pool may hold addresses of the network below too; in a hub
     * topology, where not all nodes are known, it counts as a whole.
     */
    private boolean isInside(Address address) {
        return netmap.pools().stream().anyMatch(pool -> pool.contains(address))
                && (netmap.isHubAndSpoke()
                        || netmap.members().stream()
                                .anyMatch(member -> member.addresses().contains(address)));
    }

    private void hear(Netmap netmap) {
        for (Member other : netmap.agents()) {
            Session session = session(other);
            Pair pair = pairs.get(other.id());
            if (pair == null) {
                pair = new Pair(now);
                pair.direct = isDirectNow(other, session, netmap);
            }
            pair.pulse.look(
                    session.received(), session.sent(), echoes.apply(other.id()).lost(), now);
            sessions.put(other.id(), session);
            known.put(other.id(), pair);
        }
    }

    private Session session(Member other) {
        Instant newest = null;
        boolean live = false;
        long received = 0;
        long sent = 0;
        for (InterfaceSlot plane : InterfaceSlot.values()) {
            ActualPeer entry = actual.plane(plane == InterfaceSlot.MAIN ? ActualNetwork.MAIN : ActualNetwork.SPARE)
                    .peers()
                    .get(other.keys().key(plane));
            if (entry != null) {
                Instant handshake = entry.lastHandshake();
                newest = handshake != null && (newest == null || newest.isBefore(handshake)) ? handshake : newest;
                live |= entry.isLive(now);
                received += entry.receivedBytes();
                sent += entry.sentBytes();
            }
        }
        return new Session(newest, live, received, sent);
    }

    /** Whether the interfaces have a pair as direct. An agent that starts again leaves it as it finds it. */
    private boolean isDirectNow(Member other, Session session, Netmap netmap) {
        boolean carried = netmap.agents().stream()
                .filter(each -> !each.id().equals(other.id()) && each.isHub())
                .anyMatch(relay -> holds(relay, other));
        return meetsAnyway(self, other) ? !carried : session.live() && holds(other, other);
    }

    /**
     * Whether packets to the other node go to the holder: by the node's own address, or by the pools that a spoke's
     * hub carries.
     */
    private boolean holds(Member holder, Member other) {
        ActualPeer entry = actual.main().peers().get(holder.keys().main());
        return entry != null
                && other.addresses().stream()
                        .anyMatch(address -> entry.allowedIps().stream()
                                .anyMatch(prefix -> prefix.length() > 0 && prefix.contains(address)));
    }

    @Nullable Path path(Member other) {
        Pair pair = known.getOrDefault(other.id(), new Pair(now));
        if (isSpoke && !other.isHub()) {
            pair.tried = Instant.MIN;
            return hub == null ? null : new Path.Relayed(hub, null);
        }
        Session session = sessions.getOrDefault(other.id(), new Session(null, false, 0, 0));
        boolean reachable = meetsAnyway(self, other);
        if (reachable != pair.reachable) {
            // The loss of the previous path says nothing about the new one.
            pair.reachable = reachable;
            pair.fell = null;
        }
        if (reachable) {
            return open(other, pair, session);
        }
        Optional<NodeId> via = relays.between(self.id(), other.id(), this::isAlive);
        if (via.isEmpty()) {
            List<Candidate> candidates = Candidate.of(self, other, this::isInside);
            return direct(candidates.isEmpty() ? null : candidates.get(0), initiates(self, other));
        }
        Path path = hidden(other, pair, session, via.get());
        watched.add(path instanceof Path.Relayed relayed ? relayed.via() : other.id());
        // Other relays are watched too: so a manager soon sees when the NAT gives this node another endpoint, and a
        // dead relay is not chosen.
        watched.addAll(relays.first(RELAYS_WATCHED));
        pause = shorter(pause, ATTENTIVE);
        return path;
    }

    /**
     * Decides for a pair of which one end can be reached: it is direct, except while there is no session. Two nodes
     * that were spokes look often at first, so that both leave their hub at the same time.
     */
    private Path open(Member other, Pair pair, Session session) {
        if (pair.tried.equals(Instant.MIN)) {
            pair.tried = now;
        }
        Optional<NodeId> via = relays.between(self.id(), other.id(), this::isAlive);
        if (pair.fell != null && via.isPresent()) {
            return hidden(other, pair, session, via.get());
        }
        pair.fell = null;
        Instant handshake = session.handshake();
        if (session.live() && handshake != null) {
            Duration left = Duration.between(now, handshake.plus(MOVE_AFTER));
            // A clock that was set back does not count.
            if (!pair.direct && (left.isNegative() || left.isZero() || left.compareTo(MOVE_AFTER) > 0)) {
                moveTogether(pair, handshake);
            }
            pair.met = now;
            pause = pair.direct ? pause : shorter(pause, shorter(left, TRYING_HARD));
        } else if (!isRotating(other) && !now.isBefore(pair.met.plus(patience()))) {
            pair.direct = false;
        }
        Path.Direct direct = direct(candidate(other, pair), initiates(self, other));
        if (via.isEmpty()) {
            return direct;
        }
        if (pair.direct) {
            if (session.live() && !isRotating(other)) {
                listen(other.id());
                if (pair.leftByOther || (isSilent(other.id()) && isHeard(via.get()))) {
                    return giveUp(other.id(), pair, handshake, via.get());
                }
            }
            return direct;
        }
        if (now.isBefore(pair.tried.plus(PATIENCE))) {
            pause = shorter(pause, TRYING_HARD);
        }
        return new Path.Relayed(via.get(), direct);
    }

    private void moveTogether(Pair pair, Instant handshake) {
        pair.direct = true;
        pair.fell = null;
        moveAt = handshake.plus(MOVE_AFTER).plus(GET_READY);
    }

    /** Returns the best candidate at first, and then each in turn while none answers. */
    private @Nullable Candidate candidate(Member other, Pair pair) {
        List<Candidate> candidates = Candidate.of(self, other, this::isInside);
        if (candidates.isEmpty()) {
            return null;
        }
        long waited = Math.max(0, Duration.between(pair.met.plus(PATIENCE), now).toMillis());
        return candidates.get((int) (waited / TRY.toMillis() % candidates.size()));
    }

    static Path.Direct direct(@Nullable Candidate candidate, boolean initiator) {
        return new Path.Direct(initiator ? candidate : null, initiator, initiator ? KEEPALIVE_SECONDS : 0);
    }

    /**
     * Decides for a pair whose ends are behind NATs of their own. While a key rotates the pair is relayed, since
     * the relay can be reached on both planes and nobody knows what the NATs make of the second port.
     */
    private Path hidden(Member other, Pair pair, Session session, NodeId via) {
        List<NodeEndpoints> reach = List.of(self.endpoints(), other.endpoints());
        if (isRotating(other) || !reach.equals(pair.reach)) {
            pair.reach = reach;
            pair.tried = now;
        }
        if (isRotating(other)) {
            pair.direct = false;
            return new Path.Relayed(via, null);
        }
        List<Candidate> candidates = Candidate.of(self, other, this::isInside);
        Instant handshake = session.handshake();
        boolean live = session.live() && handshake != null && handshake.isAfter(pair.closed);
        if (pair.direct) {
            if (live && !pair.leftByOther && !isSilent(other.id())) {
                listen(other.id());
                return new Path.Direct(candidates.isEmpty() ? null : candidates.get(0), true, KEEPALIVE_SECONDS);
            }
            return giveUp(other.id(), pair, handshake, via);
        }
        if (live && handshake != null) {
            Duration left = Duration.between(now, handshake.plus(MOVE_AFTER));
            if (left.isNegative() || left.isZero()) {
                moveTogether(pair, handshake);
                pair.pulse.beats(now);
                return new Path.Direct(candidates.isEmpty() ? null : candidates.get(0), true, KEEPALIVE_SECONDS);
            }
            pause = shorter(pause, shorter(left, TRYING_HARD));
        }
        return new Path.Relayed(via, attempt(other, pair, candidates, live));
    }

    /**
     * Gives up the direct path and schedules retries: at once, and then at the short interval. The peer entry is
     * removed, because its session would keep WireGuard from starting a new handshake.
     */
    private Path giveUp(NodeId other, Pair pair, @Nullable Instant handshake, NodeId via) {
        if (!pair.leftByOther) {
            left.add(other);
        }
        pair.fell = now;
        pair.tried = now;
        pair.leftByOther = false;
        pair.direct = false;
        pair.closed = handshake == null ? pair.closed : handshake;
        // After a longer pause the head start would be over: both ends would begin at once, and collide.
        pause = shorter(pause, TRYING_HARD);
        return new Path.Relayed(via, null);
    }

    /**
     * Returns the direct path to try now; null for none. Both ends try at the same time: when a candidate has
     * changed, and in turns that both know by the clock.
     */
    private Path.@Nullable Direct attempt(Member other, Pair pair, List<Candidate> candidates, boolean live) {
        if (candidates.isEmpty()) {
            return null;
        }
        Duration length = TRY.multipliedBy(candidates.size());
        Duration since = Duration.between(pair.tried, now);
        if (since.compareTo(length) >= 0) {
            since = sinceTurn(other, pair);
        }
        if (since.compareTo(length) >= 0 && !live) {
            return null;
        }
        boolean begins = initiates(self, other) || since.compareTo(HEAD_START) >= 0;
        pause = shorter(pause, since.compareTo(Duration.ofSeconds(2)) < 0 ? TRYING_HARD : TRYING);
        int turn = (int) Math.min(candidates.size() - 1, since.toMillis() / TRY.toMillis());
        return begins
                ? new Path.Direct(candidates.get(turn), true, KEEPALIVE_SECONDS)
                : new Path.Direct(null, false, 0);
    }

    /** Returns how long ago the pair's last turn began. */
    private Duration sinceTurn(Member other, Pair pair) {
        boolean independent = isIndependent(self) && isIndependent(other);
        boolean soon = pair.fell != null && now.isBefore(pair.fell.plus(SOON));
        long period = (soon ? AGAIN_SOON : independent ? AGAIN : AGAIN_RARELY).toMillis();
        long offset =
                Math.floorMod(self.id().text().hashCode() ^ other.id().text().hashCode(), period);
        return Duration.ofMillis(Math.floorMod(now.toEpochMilli() - offset, period));
    }

    private static boolean isIndependent(Member member) {
        NodeEndpoints.ReflexiveCandidate reflexive = member.endpoints().reflexive();
        return reflexive == null || reflexive.independent();
    }

    /** Whether a pair has the path that it shall keep: a direct one with a session, or the hub of two spokes. */
    boolean isMet(Member other, @Nullable Path path) {
        Session session = sessions.get(other.id());
        return (isSpoke && !other.isHub()) || (path instanceof Path.Direct && session != null && session.live());
    }

    /** Whether a pair has lost its direct path, and tries it again by the clock. */
    boolean hasFallen(NodeId other) {
        Pair pair = known.get(other);
        return pair != null && pair.fell != null;
    }

    private boolean isRotating(Member other) {
        return self.usesSpare() || other.usesSpare();
    }

    private boolean isAlive(NodeId relay) {
        Session session = sessions.get(relay);
        return session != null && session.live() && !isSilent(relay);
    }

    private boolean isSilent(NodeId other) {
        Pair pair = known.get(other);
        return pair != null && pair.pulse.isSilent(now);
    }

    /**
     * Whether a relay was heard lately. If this machine itself is cut off, nobody is heard, and no other path is
     * better.
     */
    private boolean isHeard(NodeId relay) {
        Pair pair = known.get(relay);
        boolean heard = pair != null && !pair.pulse.isSilentFor(TRY, now);
        if (!heard) {
            doubted.add(relay);
        }
        return heard;
    }

    /**
     * Doubts a path as soon as nothing comes over it. At rest that costs one more look, however many nodes are
     * doubted in this one.
     */
    private void listen(NodeId other) {
        Pair pair = known.get(other);
        if (pair == null) {
            return;
        }
        boolean close = pair.pulse.isTalking(now) || pair.pulse.isDoubtful();
        if (close) {
            pause = shorter(pause, longer(PathPulse.LISTENING, LISTENING_EACH.multipliedBy(size)));
        }
        if (pair.pulse.isDoubted(size, now)) {
            doubted.add(other);
            pause = shorter(pause, close ? DOUBTING : PathPulse.LISTENING);
        }
    }

    private Duration patience() {
        return shorter(PATIENCE, PATIENCE_ALONE.plus(PATIENCE_EACH.multipliedBy(size)));
    }

    private static Duration longer(Duration one, Duration other) {
        return one.compareTo(other) > 0 ? one : other;
    }

    static Duration shorter(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
