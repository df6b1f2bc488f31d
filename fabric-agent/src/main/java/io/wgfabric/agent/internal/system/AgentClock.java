package io.wgfabric.agent.internal.system;

import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;

/** Wall-clock time, monotonic time and timed waits. Tests replace it to run the reconcile loop without sleeping. */
public interface AgentClock extends InstantSource {
    AgentClock SYSTEM = new AgentClock() {
        @Override
        public Instant instant() {
            return Instant.now();
        }

        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public void park(long nanos) {
            LockSupport.parkNanos(nanos);
        }

        @Override
        @SuppressWarnings("WaitNotInLoop") // The caller loops.
        public void await(Condition condition, long nanos) throws InterruptedException {
            long unused = condition.awaitNanos(nanos);
        }
    };

    long nanoTime();

    /** Blocks for the given time. May return early. */
    void park(long nanos);

    /** Waits for a signal for at most the given time. May return early. The caller must hold the condition's lock. */
    void await(Condition condition, long nanos) throws InterruptedException;
}
