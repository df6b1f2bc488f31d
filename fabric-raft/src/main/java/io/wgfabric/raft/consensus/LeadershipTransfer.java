package io.wgfabric.raft.consensus;

import io.wgfabric.raft.consensus.RaftCore.Role;
import io.wgfabric.raft.consensus.RaftMessage.TimeoutNow;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * Transfers leadership to another voter (dissertation section 3.10). The leader stops accepting proposals, brings the
 * target's log up to date and makes it campaign immediately. The transfer is aborted after one election timeout.
 */
final class LeadershipTransfer {
    private final RaftCore core;
    private @Nullable String target;
    private long deadline;
    private boolean timeoutNowSent;

    LeadershipTransfer(RaftCore core) {
        this.core = core;
    }

    boolean isInProgress() {
        return target != null;
    }

    void stop() {
        target = null;
    }

    void start(@Nullable String requested) {
        if (core.role != Role.LEADER || target != null) {
            return;
        }
        String chosen = requested == null ? selectTarget() : requested;
        if (chosen == null || chosen.equals(core.self) || !core.configuration().contains(chosen)) {
            return;
        }
        target = chosen;
        timeoutNowSent = false;
        deadline = core.now + core.elections.timeout();
    }

    /** Returns the recently active voter with the highest match index, preferring connected ones; or null. */
    private @Nullable String selectTarget() {
        LogReplicator replicator = core.leaderRole.replicator;
        return replicator.confirmedWithin(core.elections.timeout()).stream()
                .filter(core.configuration()::contains)
                .max(Comparator.<String, Boolean>comparing(core.connected::contains)
                        .thenComparingLong(replicator::matchIndex))
                .orElse(null);
    }

    void tick() {
        if (core.now >= deadline) {
            target = null;
        }
    }

    void sendTimeoutNowIfReady() {
        String to = target;
        if (to != null && !timeoutNowSent && core.leaderRole.replicator.matchIndex(to) == core.log.lastIndex()) {
            timeoutNowSent = true;
            core.send(to, new TimeoutNow(core.term));
        }
    }
}
