package io.wgfabric.simulation.internal.machine;

import io.wgfabric.simulation.PingStats;
import java.time.Duration;
import java.util.BitSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Reads the output of a {@link ContinuousPing}. */
final class FpingParser {
    private static final Pattern LINE = Pattern.compile(" : \\[(\\d+)\\], (\\d+ bytes|timed out)");

    private FpingParser() {}

    /** Parses the output of fping(8) in loop mode, which has one line per reply or timeout. */
    static PingStats parse(String output, Duration interval) {
        BitSet received = new BitSet();
        int sent = 0;
        for (MatchResult line : LINE.matcher(output).results().toList()) {
            int sequence = Integer.parseInt(line.group(1));
            sent = Math.max(sent, sequence + 1);
            if (line.group(2).endsWith("bytes")) {
                received.set(sequence);
            }
        }
        int gap = 0;
        int longestGap = 0;
        for (int sequence = 0; sequence < sent; sequence++) {
            gap = received.get(sequence) ? 0 : gap + 1;
            longestGap = Math.max(longestGap, gap);
        }
        return new PingStats(sent, sent - received.cardinality(), interval.multipliedBy(longestGap));
    }

    /** Returns the sequence number of the first packet without a reply. */
    static int firstLost(String output) {
        BitSet received = new BitSet();
        LINE.matcher(output)
                .results()
                .filter(line -> line.group(2).endsWith("bytes"))
                .forEach(line -> received.set(Integer.parseInt(line.group(1))));
        return received.nextClearBit(0);
    }
}
