package io.wgfabric.agent;

import io.wgfabric.core.presence.PresenceTracker;
import io.wgfabric.core.wire.Heartbeat;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Counts the heartbeats of a node, and decides which of them are left out. While its watch stream shows a manager that
 * it is there, a node sends only those that have news, and one every {@link PresenceTracker#IDLE_HEARTBEAT_INTERVAL}. Confined to
 * one thread.
 */
final class Beats {
    private static final long AT_REST =
            PresenceTracker.IDLE_HEARTBEAT_INTERVAL.dividedBy(PresenceTracker.HEARTBEAT_INTERVAL);

    /** The number of heartbeats so far, also of those that were left out. */
    private int count;

    /** The number of heartbeats that were left out since the last one. */
    private int skipped;

    /** The news of the last heartbeat, if its answer allowed rest. */
    private @Nullable Heartbeat told;

    private long stream;

    /**
     * Returns whether the heartbeat that is due now is left out.
     *
     * @param open the number of the watch stream that is open; 0 for none
     * @param news makes the parts of a heartbeat that a manager has to hear as soon as they change
     */
    boolean skip(long open, Supplier<Heartbeat> news) {
        if (told == null || open != stream || skipped + 1 >= AT_REST || !told.equals(news.get())) {
            return false;
        }
        count++;
        skipped++;
        return true;
    }

    /** Returns whether this heartbeat is one of every so many, or follows such a one that was left out. */
    boolean isOneIn(int period) {
        return count % period <= skipped;
    }

    /** Returns whether this heartbeat is the last of so many, or follows such a one that was left out. */
    boolean isLastOf(int period) {
        return (count + 1) % period <= skipped;
    }

    /** Notes that a heartbeat is sent, which ends the rest. */
    void send() {
        count++;
        skipped = 0;
        told = null;
    }

    /** Notes that a manager allows rest, as long as the stream stays open and there is no other news than this. */
    void rest(long open, Heartbeat news) {
        stream = open;
        told = open == 0 ? null : news;
    }

    boolean isResting() {
        return told != null;
    }

    int count() {
        return count;
    }
}
