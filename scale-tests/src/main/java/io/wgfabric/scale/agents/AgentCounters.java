package io.wgfabric.scale.agents;

import java.util.concurrent.atomic.LongAdder;

/** Event counters shared by all simulated agents. */
final class AgentCounters {
    /** Attempts to open a watch stream. */
    final LongAdder streamAttempts = new LongAdder();

    /** Watch streams that a manager rejected. */
    final LongAdder rejectedStreams = new LongAdder();

    /** Watch streams that were closed after an idle timeout. */
    final LongAdder streamTimeouts = new LongAdder();

    final LongAdder deltas = new LongAdder();

    final LongAdder fullNetmaps = new LongAdder();

    /** Deltas that did not follow the current netmap. Only verifying agents detect these. */
    final LongAdder deltaGaps = new LongAdder();

    /** Netmaps and deltas that verifying agents rejected. */
    final LongAdder verificationFailures = new LongAdder();

    /** Notices that a node has been removed from the cluster. */
    final LongAdder removalNotices = new LongAdder();

    final LongAdder receivedChars = new LongAdder();

    final LongAdder heartbeats = new LongAdder();

    /** Heartbeats that no manager accepted. */
    final LongAdder failedHeartbeats = new LongAdder();
}
