package io.wgfabric.simulation.internal.machine;

import io.wgfabric.api.net.Address;
import io.wgfabric.simulation.PingStats;
import io.wgfabric.simulation.RunningPing;
import io.wgfabric.simulation.TestClusterException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** A continuous background ping, in one or more directions, that measures packet loss. Not thread-safe. */
public final class ContinuousPing implements RunningPing {
    public static final Duration DEFAULT_INTERVAL = Duration.ofMillis(20);

    /** The number of ping replies to await before a packet loss measurement starts. */
    private static final int WARMUP_REPLIES = 25;

    /** The time after which a ping counts as lost. */
    private static final int TIMEOUT_MILLIS = Integer.getInteger("fabric.ping.timeout.millis", 2_000);

    private static final String START_SCRIPT = "setsid fping -l -t " + TIMEOUT_MILLIS + " -p $2 $3 >$1 2>&1 & echo $!";

    private record Direction(TestHost from, Address target, String file, String pid, Duration interval, Instant start) {
        /** Prints when the first packet was lost, for comparison with the nodes' logs. */
        PingStats finalStats() {
            String output = from.readFile(file);
            PingStats stats = FpingParser.parse(output, interval);
            if (stats.lost() > 0) {
                Instant firstLoss = start.plus(interval.multipliedBy(FpingParser.firstLost(output)));
                System.out.println(from + " to " + target + ": " + stats + "; the first at about " + firstLoss);
            }
            return stats;
        }

        PingStats stats() {
            return FpingParser.parse(from.readFile(file), interval);
        }

        long replyCount() {
            PingStats stats = stats();
            return (long) stats.sent() - stats.lost();
        }
    }

    private final List<Direction> directions = new ArrayList<>();

    public ContinuousPing(TestHost from, Address target, Duration interval) {
        String file = from.newTempPath();
        directions.add(new Direction(
                from, target, file, from.sh(START_SCRIPT, file, interval.toMillis(), target), interval, Instant.now()));
    }

    /** Adds the running pings of {@code other} to this instance. Returns this instance. */
    public ContinuousPing and(ContinuousPing other) {
        directions.addAll(other.directions);
        return this;
    }

    /** Waits for {@code count} more replies in each direction. */
    @Override
    public void awaitReplies(int count) {
        Map<Direction, Long> baseline =
                directions.stream().collect(Collectors.toMap(direction -> direction, Direction::replyCount));
        baseline.forEach((direction, initialCount) -> Await.until(
                "ping replies on " + direction.from(), () -> direction.replyCount() >= initialCount + count));
    }

    @Override
    public PingStats measureDuring(Runnable action) {
        try {
            awaitReplies(WARMUP_REPLIES);
            action.run();
            awaitReplies(3 * WARMUP_REPLIES);
            return stop();
        } finally {
            close();
        }
    }

    @Override
    public PingStats stop() {
        Optional<PingStats> total =
                directions.stream().map(Direction::finalStats).reduce(PingStats::plus);
        close();
        return total.filter(stats -> stats.sent() > 0)
                .orElseThrow(() -> new TestClusterException("fping did not report any packets"));
    }

    /** Stops the pings without collecting statistics. Idempotent. */
    @Override
    public void close() {
        for (Direction direction : directions) {
            try {
                direction.from().sh("kill $1", direction.pid());
            } catch (TestClusterException e) {
                // The ping process has already exited with its machine.
            }
        }
        directions.clear();
    }
}
