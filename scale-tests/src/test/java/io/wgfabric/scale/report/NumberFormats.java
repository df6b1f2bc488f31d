package io.wgfabric.scale.report;

import java.util.Locale;

/** Formats numbers and durations for display, with three significant digits and a suitable unit. */
final class NumberFormats {
    private static final double MICROS_PER_MILLI = 1e3;
    private static final double MICROS_PER_SECOND = 1e6;

    /** The smallest value that is displayed as 100 after rounding to three significant digits. */
    private static final double ROUNDS_TO_HUNDRED = 99.95;

    private static final double ROUNDS_TO_TEN = 9.995;

    /** The time unit in which a value or a whole axis is displayed. */
    enum DisplayTimeUnit {
        MICROS("µs", 1),
        MILLIS("ms", MICROS_PER_MILLI),
        SECONDS("s", MICROS_PER_SECOND);

        private final String symbol;
        private final double micros;

        DisplayTimeUnit(String symbol, double micros) {
            this.symbol = symbol;
            this.micros = micros;
        }

        static DisplayTimeUnit of(double micros) {
            if (micros < MICROS_PER_MILLI) {
                return MICROS;
            }
            return micros < MICROS_PER_SECOND ? MILLIS : SECONDS;
        }

        String symbol() {
            return symbol;
        }

        double micros() {
            return micros;
        }
    }

    private NumberFormats() {}

    static String formatMicros(double micros) {
        DisplayTimeUnit unit = DisplayTimeUnit.of(micros);
        return format(micros / unit.micros()) + " " + unit.symbol();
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
        return Math.rint(value * MICROS_PER_MILLI) / MICROS_PER_MILLI;
    }
}
