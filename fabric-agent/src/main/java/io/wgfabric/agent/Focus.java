package io.wgfabric.agent;

import io.wgfabric.agent.paths.Paths;
import io.wgfabric.agent.wireguard.Packets;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.PublicKey;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which pairs an agent compares next, so that a change costs what it touches. Those are the pairs whose other
 * ends have changed, and those whose paths need attention. All pairs are compared when something has changed that others
 * depend on, and when the system tells of a foreign change.
 *
 * <p>A round comes every {@link Pace#REPAIR} in any case. It compares all pairs too, unless the node is at rest in a
 * large mesh: then it takes the pairs without a session, and all only as often as they are asked whether they live.
 *
 * <p>Any thread may call {@link #widen}; all else belongs to the thread that compares. Times are monotonic nanoseconds.
 */
final class Focus {
    /** The longest time between two comparisons of all pairs. */
    private static final Duration LONGEST = Duration.ofSeconds(30);

    /** The traffic at rest for each node, in bytes: an echo request of each end, and the answers. */
    static final int ECHO_BYTES = 200;

    private final AtomicBoolean widened = new AtomicBoolean();
    private final Supplier<Optional<Signs>> signs;

    /** The configuration that the interfaces agree with; null while something is left to do. */
    private @Nullable Netmap settled;

    /** The signs before the last comparison of all pairs; empty if the next round compares all in any case. */
    private Optional<Signs> then = Optional.empty();

    private long allNanos;
    private long roundNanos;

    /**
     * The signs by which a node knows that it is at rest.
     *
     * @param choices {@link HostMemory#choices}
     */
    record Signs(Packets packets, long choices) {
        /** Whether nothing but echo requests and their answers has passed since, and nothing was chosen. */
        boolean isRestSince(Signs before, int nodes) {
            Packets old = before.packets;
            long bytes = packets.bytes() - old.bytes();
            return choices == before.choices
                    && packets.sent() - old.sent() == packets.received() - old.received()
                    && bytes >= 0
                    && bytes <= (long) ECHO_BYTES * nodes;
        }
    }

    /** @param signs reads them; empty if they are not known */
    Focus(Supplier<Optional<Signs>> signs) {
        this.signs = signs;
    }

    /**
     * The pairs to compare.
     *
     * @param looked the nodes whose paths are decided: the hubs, which relay, and those in {@code mended}
     * @param mended the nodes whose entries are compared
     * @param gone the entries that were replaced or removed since the last comparison
     * @param idle whether the configuration is the same, and no path needs attention
     */
    record Part(Netmap looked, Netmap mended, List<Member> gone, boolean idle) {
        /** Returns the keys of the entries that have to be read for these nodes. */
        Set<PublicKey> keys(Netmap nodes) {
            Set<PublicKey> keys = new HashSet<>();
            nodes.members().forEach(member -> keys.add(member.keys().main()));
            gone.forEach(member -> keys.add(member.keys().main()));
            return keys;
        }
    }

    /** Has all pairs compared the next time. */
    void widen() {
        widened.set(true);
    }

    /**
     * Returns the pairs to compare now; null for all. Until {@link #settle} is called, all are compared next.
     *
     * @param restless {@link Paths#restless}
     * @param unmet {@link Paths#unmet}
     */
    @Nullable Part next(Netmap current, Member self, Set<NodeId> restless, Set<NodeId> unmet, long now) {
        Netmap before = settled;
        settled = null;
        int nodes = current.members().size();
        Duration period = self.isPlainPeer() ? Pace.shorter(Paths.askedAfter(nodes), LONGEST) : Pace.REPAIR;
        boolean round = untilRound(now).isZero();
        boolean all = widened.getAndSet(false) || (round && (now - allNanos >= period.toNanos() || !isAtRest(nodes)));
        Set<NodeId> named = new HashSet<>(restless);
        if (round) {
            named.addAll(unmet);
        }
        Part part = all || before == null ? null : part(before, current, self, named);
        if (part == null) {
            allNanos = now;
            then = period.compareTo(Pace.REPAIR) > 0 ? signs.get() : Optional.empty();
        }
        roundNanos = round || part == null ? now : roundNanos;
        return part;
    }

    private boolean isAtRest(int nodes) {
        return then.flatMap(before -> signs.get().filter(now -> now.isRestSince(before, nodes)))
                .isPresent();
    }

    /** Notes that the interfaces agree with a configuration. */
    void settle(Netmap current) {
        settled = current;
    }

    /** Returns the time until the next round. */
    Duration untilRound(long now) {
        return Duration.ofNanos(Math.max(0, Pace.REPAIR.toNanos() - (now - roundNanos)));
    }

    /** @param named the nodes whose paths need attention; those that have changed are added */
    @SuppressWarnings("ReferenceEquality")
    private static @Nullable Part part(Netmap before, Netmap current, Member self, Set<NodeId> named) {
        if (self.isGateway() || !before.header().equals(current.header())) {
            return null;
        }
        if (before == current && named.isEmpty()) {
            Netmap none = current.filterMembers(member -> false);
            return new Part(none, none, List.of(), true);
        }
        List<Member> gone = new ArrayList<>();
        List<Member> changed = new ArrayList<>();
        compare(before.members(), current.members(), gone, changed);
        // First handshakes take turns, so whoever begins one has to know of all others.
        if (gone.stream().anyMatch(member -> isShared(member, self))
                || changed.stream().anyMatch(member -> isShared(member, self) || Paths.initiates(self, member))) {
            return null;
        }
        changed.forEach(member -> named.add(member.id()));
        Netmap looked = current.filterMembers(member -> member.isHub() || named.contains(member.id()));
        return new Part(looked, looked.filterMembers(member -> !isShared(member, self)), gone, false);
    }

    private static boolean isShared(Member member, Member self) {
        return member.id().equals(self.id()) || !member.isPlainPeer();
    }

    /** Walks two lists in the order of ids. A delta leaves the members that it does not name the same objects. */
    private static void compare(List<Member> before, List<Member> now, List<Member> gone, List<Member> changed) {
        int at = 0;
        for (Member member : now) {
            while (at < before.size() && before.get(at).id().compareTo(member.id()) < 0) {
                gone.add(before.get(at++));
            }
            if (at < before.size() && member.equals(before.get(at))) {
                at++;
            } else {
                changed.add(member);
            }
        }
        gone.addAll(before.subList(at, before.size()));
    }
}
