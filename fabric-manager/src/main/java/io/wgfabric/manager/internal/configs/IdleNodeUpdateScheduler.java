package io.wgfabric.manager.internal.configs;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.netmap.NetmapDelta;
import io.wgfabric.protocol.internal.netmap.PublishedNetmap;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the nodes without traffic get a netmap update. Two kinds of change can wait and be batched: new plain
 * peers, and the phases of a key rotation in which no tunnel moves. The first of a series of joins does not wait. Every
 * other change is due at once, together with those that wait.
 *
 * <p>Times are monotonic nanoseconds. Not thread-safe.
 */
public final class IdleNodeUpdateScheduler {
    private static final Duration DELAY_PER_MEMBER = Duration.ofMillis(100);
    private static final Duration MAX_DELAY = Duration.ofSeconds(10);

    /** A netmap that idle nodes may get later. */
    public static final class Deferral {
        private final PublishedNetmap latest;
        private final long untilNanos;
        private final IdentityHashMap<PublishedNetmap, Optional<Set<NodeId>>> changesByBase = new IdentityHashMap<>();

        private Deferral(PublishedNetmap latest, long untilNanos) {
            this.latest = latest;
            this.untilNanos = untilNanos;
        }

        /**
         * Adopts the results of the preceding deferral if the changes since then can wait too. In a burst of joins, each new
         * node has another netmap, and comparing all of them again after every join would be most of a manager's work.
         */
        private void continueFrom(Deferral preceding) {
            deferrableChanges(preceding.latest, latest)
                    .ifPresent(step -> preceding.changesByBase.forEach((base, earlier) -> earlier.ifPresent(changed -> {
                        Set<NodeId> all = new HashSet<>(changed);
                        all.addAll(step);
                        changesByBase.put(base, Optional.of(all));
                    })));
        }

        public long untilNanos() {
            return untilNanos;
        }

        /**
         * Returns whether an idle node can wait. That depends on the netmap that it has: if it knows a peer that the
         * others do not know yet, it needs that peer's removal at once. A node never waits for changes to its own entry.
         */
        public boolean appliesTo(NodeId node, PublishedNetmap base) {
            return changesByBase
                    .computeIfAbsent(base, key -> deferrableChanges(key, latest))
                    .filter(changed -> !changed.contains(node))
                    .isPresent();
        }
    }

    /** The last netmap that all nodes were sent. */
    private @Nullable PublishedNetmap delivered;

    private @Nullable Long joinDeliveredAt;
    private @Nullable Long waitingSince;
    private @Nullable Deferral waiting;

    /** Returns how long the latest netmap can wait. If the result is empty, the caller must send it to all nodes. */
    public Optional<Deferral> defer(PublishedNetmap latest, long now) {
        PublishedNetmap previous = delivered;
        Set<NodeId> changed =
                previous == null ? null : deferrableChanges(previous, latest).orElse(null);
        if (previous == null || changed == null) {
            return deliver(latest);
        }
        boolean hasJoin =
                latest.netmap().members().size() > previous.netmap().members().size();
        long delay = delay(latest.netmap()).toNanos();
        long since = hasJoin
                ? Objects.requireNonNullElse(joinDeliveredAt, now - delay)
                : Objects.requireNonNullElse(waitingSince, now);
        if (now - since >= delay) {
            joinDeliveredAt = hasJoin ? (Long) now : joinDeliveredAt;
            return deliver(latest);
        }
        waitingSince = since;
        var deferral = new Deferral(latest, since + delay);
        if (waiting != null) {
            deferral.continueFrom(waiting);
        }
        waiting = deferral;
        return Optional.of(deferral);
    }

    /** Returns the members that differ between two netmaps, or empty if any difference cannot wait. */
    private static Optional<Set<NodeId>> deferrableChanges(PublishedNetmap base, PublishedNetmap latest) {
        NetmapDelta delta = latest.changesSince(base);
        if (delta == null || delta.header() != null || !delta.removed().isEmpty()) {
            return Optional.empty();
        }
        Set<NodeId> changed = new HashSet<>();
        List<Member> before = base.netmap().members();
        for (Member member : delta.changed()) {
            int index = Collections.binarySearch(before, member, Comparator.comparing(Member::id));
            if (!canWait(index < 0 ? null : before.get(index), member)) {
                return Optional.empty();
            }
            changed.add(member.id());
        }
        return Optional.of(changed);
    }

    private static boolean canWait(@Nullable Member before, Member after) {
        return after.isLeafPeer()
                && !after.isMoving()
                && (before == null
                        ? after.services().isEmpty()
                        : before.equalsIgnoringKeys(after) && before.keys().equals(after.keys()));
    }

    private static Duration delay(Netmap netmap) {
        Duration scaled = DELAY_PER_MEMBER.multipliedBy(netmap.members().size());
        return scaled.compareTo(MAX_DELAY) < 0 ? scaled : MAX_DELAY;
    }

    private Optional<Deferral> deliver(PublishedNetmap latest) {
        delivered = latest;
        waitingSince = null;
        waiting = null;
        return Optional.empty();
    }
}
