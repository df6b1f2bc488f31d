package io.wgfabric.agent.paths;

import io.wgfabric.agent.wireguard.ActualNetwork;
import io.wgfabric.api.NodeId;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides for each pair of this node whether its packets go straight or through a relay. Both ends decide for
 * themselves, from the same configuration and from what WireGuard reports, and come to the same end; neither tells the
 * other. Its memory is only of what it has seen, never a clock's: time is an argument. Confined to one thread.
 *
 * <p>A pair of which one end can be reached is direct from the start, and goes through a relay only while there is no
 * session between them. A pair behind two NATs begins relayed; both ends then try to meet: one begins, and the other a
 * moment later, so that each opens its own NAT for the other and their handshakes do not collide. Once there is a
 * session, both move to it; when it falls silent, both move back.
 */
public final class Paths {
    /** The time after which a pair that should have a session, but has none, goes through a relay. */
    static final Duration PATIENCE = Duration.ofSeconds(15);

    /**
     * The time for which one candidate is tried: WireGuard's pause between two handshakes (REKEY_TIMEOUT), and
     * room for an end that begins late. So two first handshakes that collide get a second try.
     */
    static final Duration TRY = Duration.ofSeconds(8);

    /** The head start of the end that begins. */
    static final Duration HEAD_START = Duration.ofMillis(300);

    /** The time after a handshake at which both ends decide to move to the new session, without telling each other. */
    static final Duration MOVE_AFTER = Duration.ofMillis(250);

    /** The time between that decision and the move itself, in which the slower end gets ready too. */
    static final Duration GET_READY = Duration.ofMillis(150);

    /** The time in which WireGuard sends the {@linkplain Signals signal} that a path is left, before its entry goes. */
    private static final Duration LAST_SIGNAL = Duration.ofMillis(50);

    /** The pause between two keepalives: shorter than the 30 s for which the tightest NATs keep a UDP mapping. */
    static final int KEEPALIVE_SECONDS = 25;

    /** The longest pause between two decisions. */
    static final Duration AT_REST = Duration.ofSeconds(5);

    private final Map<NodeId, Pair> pairs = new HashMap<>();
    private Map<NodeId, Path> chosen = new LinkedHashMap<>();
    private Set<NodeId> restless = new HashSet<>();

    /** The nodes with which this one has no direct session, though it should have one or try to. */
    private final Set<NodeId> unmet = new HashSet<>();

    /** The relays that were alive at the last decision. */
    private List<NodeId> alive = List.of();

    private Set<NodeId> watched = new TreeSet<>();
    private Set<NodeId> doubted = new TreeSet<>();
    private Set<NodeId> left = new TreeSet<>();
    private Duration pause = AT_REST;
    private @Nullable NodeId hub;
    private @Nullable Instant moveAt;

    /**
     * Decides the path to every other node. In a hub topology a node that is no hub talks to hubs directly and to all
     * others through one of them; without any hub it talks to nobody.
     *
     * @param echoes what is known of the nodes in {@link #watched}
     * @param wallClock the one that the handshake times of {@code actual} were taken with
     */
    public Map<NodeId, Path> decide(
            Netmap netmap, Member self, ActualNetwork actual, Function<NodeId, Echo> echoes, Instant wallClock) {
        pairs.keySet().retainAll(netmap.agents().stream().map(Member::id).collect(Collectors.toSet()));
        chosen = new LinkedHashMap<>();
        unmet.clear();
        decide(netmap, netmap, self, actual, echoes, wallClock);
        return chosen();
    }

    /**
     * Decides the paths to some nodes, and leaves the others as they are.
     *
     * @param part has all hubs and all that are {@link #restless}
     * @param actual has at least their entries
     * @return whether that concerns more than their own entries: a pair has come to a relay or left it, or the way to a
     *     relay is another one
     */
    public boolean decide(
            Netmap netmap,
            Netmap part,
            Member self,
            ActualNetwork actual,
            Function<NodeId, Echo> echoes,
            Instant wallClock) {
        Round round = new Round(pairs, netmap, part, self, actual, echoes, wallClock);
        pause = round.pause;
        restless = new HashSet<>();
        boolean more = !round.alive.equals(alive);
        for (Member other : part.agents()) {
            if (!other.id().equals(self.id())) {
                round.pause = AT_REST;
                Path path = round.path(other);
                Path before = path == null ? chosen.remove(other.id()) : chosen.put(other.id(), path);
                more |= !other.isPlainPeer() ? !Objects.equals(before, path) : !Objects.equals(via(before), via(path));
                if (round.pause.compareTo(AT_REST) < 0 || round.hasFallen(other.id())) {
                    restless.add(other.id());
                }
                if (round.isMet(other, path)) {
                    unmet.remove(other.id());
                } else {
                    unmet.add(other.id());
                }
                pause = Round.shorter(pause, round.pause);
            }
        }
        pairs.putAll(round.known);
        watched = round.watched;
        doubted = round.doubted;
        left = round.left;
        hub = round.hub;
        if (hub != null) {
            restless.add(hub);
        }
        alive = round.alive;
        moveAt = round.moveAt;
        return more;
    }

    /**
     * Decides the paths to nodes that have just joined, where that needs no look at WireGuard: each of them can reach
     * this node, and begins the handshake.
     *
     * @return whether it did; if not, nothing was decided
     */
    public boolean welcome(Netmap netmap, List<Member> newcomers, Member self, Instant now) {
        boolean plain = restless.isEmpty()
                && (self.isHub() || !netmap.isHubAndSpoke())
                && newcomers.stream()
                        .allMatch(other ->
                                !pairs.containsKey(other.id()) && meetsAnyway(self, other) && !initiates(self, other));
        if (!plain) {
            return false;
        }
        for (Member other : newcomers) {
            Pair pair = new Pair(now);
            pair.direct = true;
            pair.tried = now;
            pairs.put(other.id(), pair);
            chosen.put(other.id(), Round.direct(null, false));
            unmet.add(other.id());
        }
        return true;
    }

    /** Whether one end of a pair can reach the other one without a hole in a NAT. */
    static boolean meetsAnyway(Member self, Member other) {
        return !Candidate.isBehindNat(self) || !Candidate.isBehindNat(other) || Candidate.shareNat(self, other);
    }

    private static @Nullable NodeId via(@Nullable Path path) {
        return path instanceof Path.Relayed relayed ? relayed.via() : null;
    }

    /** Returns the paths to all other nodes, as they were decided last. */
    public Map<NodeId, Path> chosen() {
        return Collections.unmodifiableMap(chosen);
    }

    /** Returns the nodes whose paths have to be decided again before the next look at rest. */
    public Set<NodeId> restless() {
        return restless;
    }

    /** Returns the nodes whose paths have to be decided at each look at rest, since they have no direct session. */
    public Set<NodeId> unmet() {
        return unmet;
    }

    /** Returns the silence after which a node at rest is asked whether its path lives, among so many nodes. */
    public static Duration askedAfter(int nodes) {
        return PathPulse.atRest(nodes);
    }

    /** Forgets a node that is no member any more. */
    public void forget(NodeId node) {
        pairs.remove(node);
        chosen.remove(node);
        unmet.remove(node);
    }

    /**
     * Returns the hub through which this node reaches all others, if it is no hub in a hub topology; otherwise null.
     */
    public @Nullable NodeId hub() {
        return hub;
    }

    /**
     * Returns the nodes to which echo requests shall go, so that a dead path is noticed: relays in use, and peers
     * behind a NAT.
     */
    public Set<NodeId> watched() {
        return watched;
    }

    /**
     * Returns the nodes from which nothing is heard though something should be: echo requests tell at once whether
     * their paths have died.
     */
    public Set<NodeId> doubted() {
        return doubted;
    }

    /** Returns the nodes to which this one gave up the direct path in the last decision, and not because they did. */
    public Set<NodeId> left() {
        return left;
    }

    /** Notes that a node has left its direct path to this one, which therefore does the same in the next decision. */
    public void leftBy(NodeId other) {
        Pair pair = pairs.get(other);
        if (pair != null && pair.direct) {
            pair.leftByOther = true;
            restless.add(other);
        }
    }

    /** Returns how long the next look may wait, as far as paths are concerned. */
    public Duration pause() {
        return pause;
    }

    /**
     * Returns how long the last decision has to wait before it is carried out. WireGuard takes a node's packets by one
     * way only, so those are lost that are sent after one end has moved and before the other one has.
     */
    public Duration untilMove(Instant now) {
        Duration rest = moveAt == null ? Duration.ZERO : Duration.between(now, moveAt);
        if (rest.compareTo(Duration.ZERO) > 0 && rest.compareTo(GET_READY) <= 0) {
            return rest;
        }
        return left.isEmpty() ? Duration.ZERO : LAST_SIGNAL;
    }

    /** Whether other nodes may send each other packets through this one. */
    public static boolean forwards(Member self) {
        return self.isHub() && !Candidate.isBehindNat(self);
    }

    /**
     * Whether a node begins the handshakes of a pair; exactly one of the two does. A node that cannot be reached must
     * reach out itself. While one of the two rotates, the other one begins, since the rotating one has its plane ready
     * before it publishes the key. Else the one that joined later begins: the others hear of it while it still makes
     * its interface, and so are ready for its first try.
     */
    public static boolean initiates(Member one, Member other) {
        boolean hidden = Candidate.isBehindNat(one);
        if (hidden != Candidate.isBehindNat(other)) {
            return hidden;
        }
        if (one.usesSpare() != other.usesSpare()) {
            return other.usesSpare();
        }
        int byAge = one.joined().compareTo(other.joined());
        return byAge != 0 ? byAge > 0 : one.id().compareTo(other.id()) > 0;
    }
}
