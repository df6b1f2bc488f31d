package io.wgfabric.simulation.internal.netns;

import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;

/**
 * A link that behaves like a wide-area path. It runs in a process, because not every kernel has netem. Settings apply to
 * each direction, and are in effect when their method returns. Create it with {@link NamespaceNetwork#addDelay} or
 * {@link NamespaceNetwork#addLink}. Not thread-safe.
 */
public final class DelayLine {
    /** The MTU with which the link drops nothing. */
    public static final int FULL_MTU = 1_500;

    private final Process process;
    private Duration delay = Duration.ZERO;
    private Duration jitter = Duration.ZERO;
    private int mtu = FULL_MTU;

    DelayLine(NamespaceTestHost wire, String firstInterface, String secondInterface) {
        process = wire.spawnPiped(
                JavaCommandLineBuilder.forMainClass(DelayLineMain.class, firstInterface, secondInterface));
    }

    /** Delays each packet, and adds a random time up to the jitter. */
    public DelayLine setDelay(Duration newDelay, Duration newJitter) {
        delay = newDelay;
        jitter = newJitter;
        return apply();
    }

    /** Drops larger packets and all fragments, without an ICMP error. An MTU of 0 drops everything. */
    public DelayLine setMtu(int bytes) {
        mtu = bytes;
        return apply();
    }

    private DelayLine apply() {
        try {
            process.outputWriter()
                    .append(delay.toNanos() / 1_000 + " " + jitter.toNanos() / 1_000 + " " + mtu + "\n")
                    .flush();
            if (process.getInputStream().read() < 0) {
                throw new EOFException();
            }
            return this;
        } catch (IOException e) {
            throw new TestClusterException("the process of a delay line has exited; see the log of its host", e);
        }
    }
}
