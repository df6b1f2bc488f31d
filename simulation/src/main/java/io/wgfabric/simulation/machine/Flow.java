package io.wgfabric.simulation.machine;

import io.wgfabric.api.Address;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Echo requests that go on while something else happens, in one direction or in several. Used by one thread. */
public final class Flow implements AutoCloseable {
    /** The usual time between two requests. */
    public static final Duration INTERVAL = Duration.ofMillis(20);

    /** The number of answers that {@link #during} waits for before an event; it waits for thrice as many after it. */
    private static final int MARGIN = 25;

    private static final String START = "setsid fping -l -t 2000 -p $2 $3 >$1 2>&1 & echo $!";

    private record Direction(Machine from, String file, String pid, Duration interval) {
        PingCount count() {
            return PingCount.parse(from.read(file), interval);
        }

        long answers() {
            PingCount count = count();
            return (long) count.sent() - count.lost();
        }
    }

    private final List<Direction> directions = new ArrayList<>();

    /** Starts to send. */
    public Flow(Machine from, Address target, Duration interval) {
        String file = from.newFile();
        directions.add(new Direction(from, file, from.sh(START, file, interval.toMillis(), target), interval));
    }

    /** Takes over the directions of another flow, and returns this one. */
    public Flow and(Flow other) {
        directions.addAll(other.directions);
        return this;
    }

    /** Returns how many answers have come so far. */
    public long answers() {
        return directions.stream().mapToLong(Direction::answers).sum();
    }

    /** Waits for this many more answers in each direction. */
    public void awaitAnswers(int count) {
        Map<Direction, Long> before = directions.stream().collect(Collectors.toMap(each -> each, Direction::answers));
        before.forEach((each, had) -> Await.until(each.from() + " gets answers", () -> each.answers() >= had + count));
    }

    /** Lets an event happen between answers before and answers after it; then ends the requests and counts. */
    public PingCount during(Runnable event) {
        try {
            awaitAnswers(MARGIN);
            event.run();
            awaitAnswers(3 * MARGIN);
            return stop();
        } finally {
            close();
        }
    }

    /**
     * Ends the requests and counts.
     *
     * @throws LabException if nothing was sent
     */
    public PingCount stop() {
        Optional<PingCount> count = directions.stream().map(Direction::count).reduce(PingCount::plus);
        close();
        return count.filter(all -> all.sent() > 0).orElseThrow(() -> new LabException("fping counted nothing"));
    }

    /** Ends the requests without counting; nothing happens if they have ended. */
    @Override
    public void close() {
        for (Direction each : directions) {
            try {
                each.from().sh("kill $1", each.pid());
            } catch (LabException e) {
                // The requests have ended with their machine.
            }
        }
        directions.clear();
    }
}
