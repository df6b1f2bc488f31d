package io.wgfabric.scale.report;

import org.HdrHistogram.Histogram;

/** A percentile that reports show, with the number of samples below which it would only repeat the maximum. */
enum Percentile {
    P50("p50", 50, 1),
    P90("p90", 90, 10),
    P99("p99", 99, 100),
    P999("p99.9", 99.9, 1_000),
    MAX("max", 100, 1);

    private final String label;
    private final double rank;
    private final int minSamples;

    Percentile(String label, double rank, int minSamples) {
        this.label = label;
        this.rank = rank;
        this.minSamples = minSamples;
    }

    String label() {
        return label;
    }

    boolean isMeaningful(Histogram histogram) {
        return histogram.getTotalCount() >= minSamples;
    }

    long nanos(Histogram histogram) {
        return histogram.getValueAtPercentile(rank);
    }

    /** Returns the value with its unit, or a dash if there are too few samples. */
    String format(Histogram histogram) {
        return isMeaningful(histogram) ? NumberFormats.formatNanos((double) nanos(histogram)) : "–";
    }
}
