package io.wgfabric.cli.output;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses and formats human-readable durations and timestamps. */
public final class TimeFormat {
    private static final Pattern DURATION_PATTERN = Pattern.compile("([0-9]{1,9})(s|m|h|d)");

    private TimeFormat() {}

    public static final class DurationConverter implements ITypeConverter<Duration> {
        @Override
        public Duration convert(String text) {
            try {
                return parseDuration(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(String.valueOf(e.getMessage()));
            }
        }
    }

    /** Parses a duration such as {@code 90s}, {@code 15m}, {@code 1h} or {@code 7d}. */
    public static Duration parseDuration(String text) {
        Matcher matcher = DURATION_PATTERN.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException("'" + text + "' is not a valid duration; use e.g. 90s, 15m, 1h or 7d");
        }
        long number = Long.parseLong(matcher.group(1));
        return switch (matcher.group(2)) {
            case "s" -> Duration.ofSeconds(number);
            case "m" -> Duration.ofMinutes(number);
            case "h" -> Duration.ofHours(number);
            default -> Duration.ofDays(number);
        };
    }

    /** Formats a duration without rounding, such as {@code 90s} or {@code 2h}. See {@link #parseDuration}. */
    public static String formatExact(long seconds) {
        return seconds % 86_400 == 0
                ? seconds / 86_400 + "d"
                : seconds % 3_600 == 0 ? seconds / 3_600 + "h" : seconds % 60 == 0 ? seconds / 60 + "m" : seconds + "s";
    }

    public static final class InstantConverter implements ITypeConverter<Instant> {
        @Override
        public Instant convert(String text) {
            try {
                return OffsetDateTime.parse(text).toInstant();
            } catch (DateTimeException e) {
                throw new TypeConversionException("'" + text
                        + "' is not a valid timestamp; use e.g. 2026-03-01T08:00:00Z or 2026-03-01T09:00:00+01:00");
            }
        }
    }

    /** Accepts a timestamp, a date for its start in UTC, or an age such as {@code 24h}. */
    public static final class PastTimeConverter implements ITypeConverter<Instant> {
        @Override
        public Instant convert(String text) {
            try {
                if (!text.contains("-")) {
                    return Instant.now().minus(parseDuration(text));
                }
                return OffsetDateTime.parse(text.contains(":") ? text : text + "T00:00Z")
                        .toInstant();
            } catch (DateTimeException | IllegalArgumentException e) {
                throw new TypeConversionException(
                        "'" + text + "' is not a valid time; use e.g. 24h, 2027-01-31 or 2027-01-31T08:00:00Z");
            }
        }
    }

    /** Formats a duration in its two largest units, such as {@code 2h 5m}. */
    public static String formatDuration(Duration duration) {
        long seconds = Math.max(0, duration.toSeconds());
        if (seconds < 60) {
            return seconds + "s";
        }
        if (seconds < 3_600) {
            return seconds / 60 + "m" + formatRemainder(seconds % 60, "s");
        }
        if (seconds < 86_400) {
            return seconds / 3_600 + "h" + formatRemainder(seconds % 3_600 / 60, "m");
        }
        return seconds / 86_400 + "d" + formatRemainder(seconds % 86_400 / 3_600, "h");
    }

    private static String formatRemainder(long number, String unit) {
        return number == 0 ? "" : " " + number + unit;
    }

    /** Formats a timestamp relative to now, such as {@code 5m ago} or {@code in 2h}. Returns a dash for null. */
    public static String formatRelative(@Nullable Instant instant, Instant now) {
        if (instant == null) {
            return "-";
        }
        Duration until = Duration.between(now, instant);
        return until.isNegative() ? formatDuration(until.negated()) + " ago" : "in " + formatDuration(until);
    }
}
