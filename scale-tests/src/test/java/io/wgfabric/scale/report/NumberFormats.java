package io.wgfabric.scale.report;

import java.util.Locale;

/** Formats numbers and durations for display, with three significant digits and a suitable unit. */
final class NumberFormats {
    /** The smallest value that is displayed as 100 after rounding to three significant digits. */
    private static final double ROUNDS_TO_HUNDRED = 99.95;

    private static final double ROUNDS_TO_TEN = 9.995;

    /** The time unit in which a value or a whole axis is displayed. */
    enum DisplayTimeUnit {
        MICROS("µs", 1e3),
        MILLIS("ms", 1e6),
        SECONDS("s", 1e9);

        private final String symbol;
        private final double nanos;

        DisplayTimeUnit(String symbol, double nanos) {
            this.symbol = symbol;
            this.nanos = nanos;
        }

        static DisplayTimeUnit of(double nanos) {
            if (nanos < MILLIS.nanos) {
                return MICROS;
            }
            return nanos < SECONDS.nanos ? MILLIS : SECONDS;
        }

        String symbol() {
            return symbol;
        }

        double nanos() {
            return nanos;
        }
    }

    private NumberFormats() {}

    static String formatNanos(double nanos) {
        DisplayTimeUnit unit = DisplayTimeUnit.of(nanos);
        return format(nanos / unit.nanos()) + " " + unit.symbol();
    }

    /** Formats a number for a report, such as {@code 1.23}, {@code 12.3} or {@code 1,234}. */
    static String format(double value) {
        double magnitude = Math.abs(value);
        if (magnitude >= ROUNDS_TO_HUNDRED || value == Math.rint(value)) {
            return String.format(Locale.ROOT, "%,.0f", value);
        }
        return String.format(Locale.ROOT, magnitude >= ROUNDS_TO_TEN ? "%.1f" : "%.2f", value);
    }

    /** Rounds to three decimal places. Further digits of a timing measurement are noise. */
    static double roundToThousandths(double value) {
        return Math.rint(value * 1e3) / 1e3;
    }
}
