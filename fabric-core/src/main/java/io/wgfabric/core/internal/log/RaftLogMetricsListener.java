package io.wgfabric.core.internal.log;

/** Receives latency measurements from the replicated log, in nanoseconds. It runs on log threads and must not block. */
public interface RaftLogMetricsListener {
    RaftLogMetricsListener NONE = new RaftLogMetricsListener() {
        @Override
        public void entriesWritten(int entries, long nanos) {}

        @Override
        public void snapshotWritten(long nanos) {}

        @Override
        public void snapshotFailed() {}

        @Override
        public void commandApplied(long nanos) {}
    };

    /** Called after a batch of entries has been written and synced to the local disk. */
    void entriesWritten(int entries, long nanos);

    /** Called after a snapshot has been written to the local disk. */
    void snapshotWritten(long nanos);

    /** Called when a snapshot could not be written. The log keeps running and growing. */
    void snapshotFailed();

    /** Called after a locally appended command is durable on a quorum and has been applied locally. */
    void commandApplied(long nanos);
}
