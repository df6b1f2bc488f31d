package io.wgfabric.agent;

import io.wgfabric.agent.paths.Paths;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.PublicKey;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Decides which pairs an agent compares next, so that a change costs what it touches. Those are the pairs whose other
 * ends have changed, and those whose paths need attention. All pairs are compared when something has changed that others
 * depend on, when the system tells of a foreign change, and every {@link Pace#REPAIR} in any case.
 *
 * <p>Any thread may call {@link #widen}; all else belongs to the thread that compares. Times are monotonic nanoseconds.
 */
final class Focus {
    private final AtomicBoolean widened = new AtomicBoolean();

    /** The configuration that the interfaces agree with; null while something is left to do. */
    private @Nullable Netmap settled;

    private long allNanos;

    /**
     * The pairs to compare.
     *
     * @param looked the nodes whose paths are decided: the hubs, which relay, and those in {@code mended}
     * @param mended the nodes whose entries are compared
     * @param gone the entries that were replaced or removed since the last comparison
     */
    record Part(Netmap looked, Netmap mended, List<Member> gone) {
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
     */
    @Nullable Part next(Netmap current, Member self, Set<NodeId> restless, long now) {
        Netmap before = settled;
        settled = null;
        boolean all = widened.getAndSet(false) || untilAll(now).isZero();
        Part part = all || before == null ? null : part(before, current, self, restless);
        allNanos = part == null ? now : allNanos;
        return part;
    }

    /** Notes that the interfaces agree with a configuration. */
    void settle(Netmap current) {
        settled = current;
    }

    /** Returns the time until all pairs are compared again. */
    Duration untilAll(long now) {
        return Duration.ofNanos(Math.max(0, Pace.REPAIR.toNanos() - (now - allNanos)));
    }

    private static @Nullable Part part(Netmap before, Netmap current, Member self, Set<NodeId> restless) {
        if (self.isGateway() || !before.header().equals(current.header())) {
            return null;
        }
        List<Member> gone = new ArrayList<>();
        List<Member> changed = new ArrayList<>();
        compare(before.members(), current.members(), gone, changed);
        // First handshakes take turns, so whoever begins one has to know of all others.
        if (gone.stream().anyMatch(member -> isShared(member, self))
                || changed.stream().anyMatch(member -> isShared(member, self) || Paths.initiates(self, member))) {
            return null;
        }
        Set<NodeId> named = new HashSet<>(restless);
        changed.forEach(member -> named.add(member.id()));
        Netmap looked = current.only(member -> member.isHub() || named.contains(member.id()));
        return new Part(looked, looked.only(member -> !isShared(member, self)), gone);
    }

    private static boolean isShared(Member member, Member self) {
        return member.id().equals(self.id()) || !member.isPlain();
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
