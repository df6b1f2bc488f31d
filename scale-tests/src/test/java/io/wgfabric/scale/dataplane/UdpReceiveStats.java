package io.wgfabric.scale.dataplane;

import java.util.List;

/**
 * The receiver's statistics for one UDP flow.
 *
 * @param from the sender's index
 * @param overtaken the number of datagrams that arrived out of order
 * @param longestDelayMillis the longest one-way delay; sender and receiver share a machine and thus a clock
 * @param missing the missing sequence numbers below the highest received, at most {@link
 *     DatagramLossTracker#MAX_MISSING}
 * @param silences the gaps longer than {@link DatagramLossTracker#GAP_THRESHOLD_MILLIS}, at most
 *     {@link DatagramLossTracker#MAX_GAPS}
 */
public record UdpReceiveStats(
        int from,
        long received,
        long duplicates,
        long overtaken,
        double longestGapMillis,
        double longestDelayMillis,
        List<Integer> missing,
        List<ArrivalGap> silences) {

    /** A period in which no datagram arrived. {@code missing} counts the sequence numbers skipped during it. */
    public record ArrivalGap(long atNanos, double millis, long missing) {}
}
