package io.wgfabric.manager.rest.watch;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import io.wgfabric.core.netmap.NetmapDelta;
import io.wgfabric.core.netmap.PublishedNetmap;
import java.time.Duration;
import java.util.HashSet;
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

    /** The longest wait. It leaves a node time to report the update before its netmap counts as outdated. */
    static final Duration MAX_DELAY = Duration.ofSeconds(10);

    /**
     * An update that idle nodes may get later.
     *
     * @param changed the nodes whose own entries have changed, and which therefore cannot wait
     */
    public record Deferral(long untilNanos, Set<NodeId> changed) {}

    /** The last netmap that all nodes were sent. */
    private @Nullable PublishedNetmap delivered;

    private @Nullable Long joinDeliveredAt;
    private @Nullable Long waitingSince;

    /** Returns how long the latest netmap can wait. If the result is empty, the caller must send it to all nodes. */
    public Optional<Deferral> defer(PublishedNetmap latest, long now) {
        PublishedNetmap previous = delivered;
        NetmapDelta delta = previous == null ? null : latest.changesSince(previous);
        if (previous == null
                || delta == null
                || delta.header() != null
                || !delta.removed().isEmpty()) {
            return deliver(latest);
        }
        boolean hasJoin = false;
        Set<NodeId> changed = new HashSet<>();
        for (Member member : delta.changed()) {
            Member before = previous.netmap().member(member.id()).orElse(null);
            if (!canWait(before, member)) {
                return deliver(latest);
            }
            hasJoin |= before == null;
            changed.add(member.id());
        }
        long delay = delay(latest.netmap()).toNanos();
        long since = hasJoin
                ? Objects.requireNonNullElse(joinDeliveredAt, now - delay)
                : Objects.requireNonNullElse(waitingSince, now);
        if (now - since >= delay) {
            joinDeliveredAt = hasJoin ? (Long) now : joinDeliveredAt;
            return deliver(latest);
        }
        waitingSince = since;
        return Optional.of(new Deferral(since + delay, changed));
    }

    private static boolean canWait(@Nullable Member before, Member after) {
        return after.isPlainPeer()
                && !after.isMoving()
                && (before == null
                        || (before.equalsIgnoringKeys(after) && before.keys().equals(after.keys())));
    }

    private static Duration delay(Netmap netmap) {
        Duration scaled = DELAY_PER_MEMBER.multipliedBy(netmap.members().size());
        return scaled.compareTo(MAX_DELAY) < 0 ? scaled : MAX_DELAY;
    }

    private Optional<Deferral> deliver(PublishedNetmap latest) {
        delivered = latest;
        waitingSince = null;
        return Optional.empty();
    }
}
