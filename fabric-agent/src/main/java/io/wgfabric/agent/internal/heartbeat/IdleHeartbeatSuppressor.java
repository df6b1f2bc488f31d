package io.wgfabric.agent.internal.heartbeat;

import io.wgfabric.protocol.internal.Timing;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Skips redundant heartbeats while a node is idle. As long as the open watch stream proves liveness, the node sends
 * one only when its status changes, and every {@link Timing#idleHeartbeatInterval}. Not thread-safe.
 */
public final class IdleHeartbeatSuppressor {
    /** Every Nth heartbeat is also sent to a second manager. The first might misreport this node's state. */
    private static final int COPY_PERIOD = 3;

    /** A sparsely probed node sends copies in one of this many windows of the {@link Timing#SPARSE_COPY_CYCLE}. */
    private static final int COPY_WINDOWS = 6;

    /** The heartbeats in a window. It uses the default timing, so that a compromised manager cannot lengthen the cycle. */
    private static final long WINDOW_LENGTH = Timing.SPARSE_COPY_CYCLE.toSeconds()
            / Timing.DEFAULT.heartbeatInterval().toSeconds()
            / COPY_WINDOWS;

    /** Random, so that the nodes of a cluster take turns. */
    private final int copyWindow = ThreadLocalRandom.current().nextInt(COPY_WINDOWS);

    private final Supplier<Timing> timing;

    /** The number of heartbeats so far, including skipped ones. */
    private int count;

    private int skipped;

    /** The number of the last heartbeat that a second manager got. In a small cluster, none is skipped before the first copy. */
    private int lastCopy;

    /** The number of the last heartbeat that the node could have skipped. */
    private int lastIdle;

    /** The longest time between two heartbeats while the status is unchanged. */
    private Duration maxInterval = Duration.ZERO;

    /** The status sent in the last heartbeat. Null if the manager did not allow skipping heartbeats. */
    private @Nullable Heartbeat lastStatus;

    private long stream;
    private boolean isSparse;

    /** The value of {@link #skipped} at which a newer netmap must be reported, or 0 if there is none. */
    private long netmapReportDue;

    public IdleHeartbeatSuppressor(Supplier<Timing> timing) {
        this.timing = timing;
    }

    /** Converts an interval to a number of heartbeats. */
    private long period(Duration interval) {
        return interval.toMillis() / timing.get().heartbeatInterval().toMillis();
    }

    private long idlePeriod() {
        return period(idleInterval());
    }

    private Duration idleInterval() {
        return isSparse ? timing.get().sparseHeartbeatInterval() : timing.get().idleHeartbeatInterval();
    }

    /**
     * Returns whether a sparsely probed node is outside its window. Continuous copies would double the connections of a
     * large cluster. A window spans two copies, because a manager reports only a mismatch that persists.
     */
    private boolean pausesCopies() {
        return isSparse && count / WINDOW_LENGTH % COPY_WINDOWS != copyWindow;
    }

    boolean isSparse() {
        return isSparse;
    }

    void setSparse(boolean sparse) {
        isSparse = sparse;
    }

    /**
     * Skips the next heartbeat if it is redundant. Returns whether it was skipped.
     *
     * @param openStream the number of the open watch stream, or 0 if there is none
     * @param clusterSize the number of nodes in the cluster
     * @param status supplies the heartbeat fields whose changes must be reported
     */
    public boolean trySkip(long openStream, int clusterSize, Supplier<Heartbeat> status) {
        if (lastStatus == null
                || (lastCopy == 0 && clusterSize < Timing.LARGE_CLUSTER)
                || openStream != stream
                || skipped + 1 >= period(maxInterval)
                || (!pausesCopies() && count + 1 - lastCopy >= idlePeriod())) {
            return false;
        }
        Heartbeat current = status.get();
        if (!lastStatus.equals(current)) {
            if ((netmapReportDue > 0 && skipped >= netmapReportDue)
                    || clusterSize < Timing.DELAY_REPORTS_FROM
                    || !lastStatus.equalsIgnoringNetmap(current)) {
                return false;
            }
            if (netmapReportDue == 0) {
                netmapReportDue = skipped
                        + 1L
                        + ThreadLocalRandom.current()
                                .nextLong(period(timing.get().reportSpread(clusterSize)) + 1);
            }
        }
        count++;
        skipped++;
        return true;
    }

    /** Returns whether this heartbeat is the first in a cycle of the given length. Skipped heartbeats count. */
    public boolean isPeriodStart(int period) {
        return count % period <= skipped;
    }

    /**
     * Returns whether a second manager should get this heartbeat too, and if so, assumes that it does.
     *
     * @param rarely whether to use the idle interval in any case, so that a second connection does not add to a burst
     * @param quiet whether this node has no active tunnel
     */
    public boolean tryCopy(boolean rarely, boolean quiet) {
        if (quiet && pausesCopies()) {
            return false;
        }
        lastIdle = isIdle() ? count + 1 : lastIdle;
        // A node that has only moved to another stream is soon idle again, and should not open a second connection now.
        boolean wasJustIdle = count + 1 - lastIdle < COPY_PERIOD && lastCopy > 0;
        if (count + 1 - lastCopy < (rarely || wasJustIdle ? idlePeriod() : COPY_PERIOD)) {
            return false;
        }
        lastCopy = count + 1;
        return true;
    }

    /** Returns whether the heartbeat that was just skipped ends half a {@link Timing#idleHeartbeatInterval}. */
    public boolean isHalfway() {
        return skipped % Math.max(1, period(timing.get().idleHeartbeatInterval()) / 2) == 0;
    }

    /** Records that a heartbeat is being sent. This ends the idle mode, in which heartbeats are skipped. */
    public void recordSent() {
        count++;
        skipped = 0;
        netmapReportDue = 0;
        lastStatus = null;
    }

    /**
     * Starts skipping heartbeats. This lasts until the watch stream closes or this node's status changes.
     *
     * @param quiet whether this node has no active tunnel
     */
    public void enterIdle(long openStream, Heartbeat status, boolean quiet) {
        maxInterval = quiet ? idleInterval() : timing.get().activeHeartbeatInterval();
        stream = openStream;
        lastStatus = openStream == 0 ? null : status;
    }

    /**
     * Sends unchanged heartbeats only as often as sparse probes would come, if the managers apply the deadline for those. When
     * probes or heartbeats fail because managers are busy, thousands of nodes at the normal interval would keep them busy.
     */
    void replaceSparseProbes(long openStream, Heartbeat status) {
        if (isSparse) {
            maxInterval = timing.get().sparseProbeInterval();
            stream = openStream;
            lastStatus = status;
        }
    }

    public boolean isIdle() {
        return lastStatus != null;
    }

    public int count() {
        return count;
    }
}
