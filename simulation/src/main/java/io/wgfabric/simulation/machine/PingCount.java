package io.wgfabric.simulation.machine;

import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * The counts of a {@link Flow}.
 *
 * @param sent echo requests, without the last ones that were still on their way
 * @param lost requests without an answer
 * @param longest the longest time in which no request got an answer
 */
public record PingCount(int sent, int lost, Duration longest) {
    private static final Pattern LINE = Pattern.compile(" : \\[(\\d+)\\], (\\d+ bytes|timed out)");

    /** Reads what fping(8) prints in a loop: one line for each answer, and for each request that it gives up. */
    static PingCount parse(String printed, Duration interval) {
        BitSet answered = new BitSet();
        int sent = 0;
        for (MatchResult line : LINE.matcher(printed).results().toList()) {
            int number = Integer.parseInt(line.group(1));
            sent = Math.max(sent, number + 1);
            if (line.group(2).endsWith("bytes")) {
                answered.set(number);
            }
        }
        int run = 0;
        int longest = 0;
        for (int number = 0; number < sent; number++) {
            run = answered.get(number) ? 0 : run + 1;
            longest = Math.max(longest, run);
        }
        return new PingCount(sent, sent - answered.cardinality(), interval.multipliedBy(longest));
    }

    PingCount plus(PingCount other) {
        return new PingCount(sent + other.sent, lost + other.lost, Times.worst(List.of(longest, other.longest)));
    }

    @Override
    public String toString() {
        return lost + " of " + sent + " packets lost"
                + (lost == 0 ? "" : ", at most " + Times.text(longest) + " without an answer");
    }
}
