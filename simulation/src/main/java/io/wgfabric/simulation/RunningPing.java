package io.wgfabric.simulation;

/** A ping that runs in the background and measures packet loss. Not thread-safe. */
public interface RunningPing extends AutoCloseable {
    /** Waits for {@code count} more replies. */
    void awaitReplies(int count);

    /** Measures packet loss while an action runs. Waits for replies before and after it, then stops the ping. */
    PingStats measureDuring(Runnable action);

    /** Stops the ping and returns its statistics. Throws {@link TestClusterException} if no packets were sent. */
    PingStats stop();

    /** Stops the ping if it is still running. */
    @Override
    void close();
}
