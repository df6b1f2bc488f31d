package io.wgfabric.scale.agents;

import java.util.concurrent.atomic.LongAdder;

/** Event counters shared by all simulated agents. */
final class SimulatedAgentCounters {
    final LongAdder streamAttempts = new LongAdder();

    final LongAdder rejectedStreams = new LongAdder();

    final LongAdder streamTimeouts = new LongAdder();

    final LongAdder deltas = new LongAdder();

    final LongAdder fullNetmaps = new LongAdder();

    /** Counts netmap deltas that did not match the agent's current netmap. Only verifying agents detect them. */
    final LongAdder deltaGaps = new LongAdder();

    final LongAdder verificationFailures = new LongAdder();

    final LongAdder removalNotices = new LongAdder();

    final LongAdder receivedChars = new LongAdder();

    final LongAdder heartbeats = new LongAdder();

    final LongAdder failedHeartbeats = new LongAdder();
}
