package io.wgfabric.scale.agents;

import java.util.concurrent.atomic.LongAdder;

/** Event counters shared by all simulated agents. */
final class SimulatedAgentCounters {
    /** The number of attempts to open a netmap update stream. */
    final LongAdder streamAttempts = new LongAdder();

    /** The number of netmap update streams that a manager rejected. */
    final LongAdder rejectedStreams = new LongAdder();

    /** The number of netmap update streams that were closed after an idle timeout. */
    final LongAdder streamTimeouts = new LongAdder();

    final LongAdder deltas = new LongAdder();

    final LongAdder fullNetmaps = new LongAdder();

    /**
     * The number of netmap deltas that were not based on the agent's current netmap. Only verifying agents detect
     * these.
     */
    final LongAdder deltaGaps = new LongAdder();

    /** The number of netmaps and deltas that failed an agent's verification. */
    final LongAdder verificationFailures = new LongAdder();

    /** The number of notices that agents received about their node's removal from the cluster. */
    final LongAdder removalNotices = new LongAdder();

    final LongAdder receivedChars = new LongAdder();

    final LongAdder heartbeats = new LongAdder();

    /** The number of heartbeats that no manager accepted. */
    final LongAdder failedHeartbeats = new LongAdder();
}
