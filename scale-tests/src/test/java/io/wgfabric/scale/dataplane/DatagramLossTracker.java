package io.wgfabric.scale.dataplane;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/** Tracks loss, duplication, reordering and delay of the datagrams from one sender. Thread-safe. */
final class DatagramLossTracker {
    static final double GAP_THRESHOLD_MILLIS = 150;
    static final int MAX_GAPS = 200;
    static final int MAX_MISSING = 100;

    /** The highest datagram sequence number tracked, enough for one day at 200 datagrams per second. */
    private static final long MAX_SEQUENCE = 20_000_000;

    private final int sender;
    private final BitSet seen = new BitSet();
    private final List<UdpReceiveStats.ArrivalGap> gaps = new ArrayList<>();
    private long received;
    private long duplicates;
    private long reordered;
    private long highestSequence = -1;
    private long lastArrivalNanos;
    private long maxGapNanos;
    private long maxDelayNanos;

    DatagramLossTracker(int sender) {
        this.sender = sender;
    }

    synchronized void add(long sequence, long sentNanos, long nowNanos) {
        if (sequence < 0 || sequence > MAX_SEQUENCE) {
            throw new IllegalArgumentException("datagram sequence number out of range: " + sequence);
        }
        if (received > 0) {
            recordGap(sequence, nowNanos);
        }
        lastArrivalNanos = nowNanos;
        maxDelayNanos = Math.max(maxDelayNanos, nowNanos - sentNanos);
        if (seen.get((int) sequence)) {
            duplicates++;
            return;
        }
        seen.set((int) sequence);
        received++;
        if (sequence < highestSequence) {
            reordered++;
        }
        highestSequence = Math.max(highestSequence, sequence);
    }

    private void recordGap(long sequence, long nowNanos) {
        long gap = nowNanos - lastArrivalNanos;
        maxGapNanos = Math.max(maxGapNanos, gap);
        if (gap / 1e6 > GAP_THRESHOLD_MILLIS && gaps.size() < MAX_GAPS) {
            gaps.add(new UdpReceiveStats.ArrivalGap(
                    lastArrivalNanos, gap / 1e6, Math.max(0, sequence - highestSequence - 1)));
        }
    }

    /** Returns the first few missing sequence numbers below the highest one received. */
    private List<Integer> missingSequences() {
        List<Integer> sequences = new ArrayList<>();
        int sequence = seen.nextClearBit(0);
        while (sequence < highestSequence && sequences.size() < MAX_MISSING) {
            sequences.add(sequence);
            sequence = seen.nextClearBit(sequence + 1);
        }
        return sequences;
    }

    synchronized UdpReceiveStats stats() {
        return new UdpReceiveStats(
                sender,
                received,
                duplicates,
                reordered,
                maxGapNanos / 1e6,
                maxDelayNanos / 1e6,
                missingSequences(),
                List.copyOf(gaps));
    }
}
