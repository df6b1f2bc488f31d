package io.wgfabric.raft.node;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Deduplicates the commands that followers forward to this leader. Each attempt is proposed only once. Duplicates
 * occur because the network may repeat a message and because followers resend commands that may have been lost.
 * Thread-safe.
 */
final class ProposalDeduplicator {
    /**
     * The number of forwarded commands remembered for duplicate detection. It exceeds the number that a member can have
     * in flight.
     */
    static final int CAPACITY = 1 << 16;

    /** Identifies a forwarded command; all retries of the command have the same key. */
    private record ProposalKey(long origin, long requestId) {}

    private static final class LatestAttempt {
        long attemptId;
        boolean rejected;
    }

    enum Decision {
        PROPOSE,
        REJECT_AGAIN,
        DROP
    }

    private final Map<ProposalKey, LatestAttempt> latestAttempts = new LinkedHashMap<>();

    synchronized Decision onReceived(long origin, long attemptId) {
        ProposalKey key = new ProposalKey(origin, RaftProposalTracker.requestIdOf(attemptId));
        LatestAttempt latest = latestAttempts.get(key);
        if (latest == null) {
            latest = new LatestAttempt();
            latestAttempts.put(key, latest);
            if (latestAttempts.size() > CAPACITY) {
                latestAttempts.remove(latestAttempts.keySet().iterator().next());
            }
        } else if (attemptId == latest.attemptId && latest.rejected) {
            return Decision.REJECT_AGAIN;
        } else if (attemptId <= latest.attemptId) {
            return Decision.DROP;
        }
        latest.attemptId = attemptId;
        latest.rejected = false;
        return Decision.PROPOSE;
    }

    synchronized void onRejected(long origin, long attemptId) {
        LatestAttempt latest = latestAttempts.get(new ProposalKey(origin, RaftProposalTracker.requestIdOf(attemptId)));
        if (latest != null && latest.attemptId == attemptId) {
            latest.rejected = true;
        }
    }
}
