package io.wgfabric.cli.output;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Formats values for table cells. */
public final class TableCellFormatter {
    private static final String NONE = "-";

    private TableCellFormatter() {}

    /** Formats a byte count in at most four characters, using powers of 1000. */
    public static String bytes(long count) {
        String units = "KMGTPE";
        double scaled = count;
        int unit = -1;
        while (scaled >= 999.5 && unit < units.length() - 1) {
            scaled /= 1000;
            unit++;
        }
        if (unit < 0) {
            return String.valueOf(count);
        }
        return String.format(Locale.ROOT, scaled < 9.95 ? "%.1f" : "%.0f", scaled) + units.charAt(unit);
    }

    public static String role(String role) {
        return role.replace("mgmt", "manager");
    }

    /** Joins items with commas, or returns a dash if there are none. */
    public static String join(Collection<?> items) {
        return items.isEmpty() ? NONE : items.stream().map(Object::toString).collect(Collectors.joining(","));
    }

    /** Sorts rows by name. The API returns them in the order of their random IDs. */
    public static <T, N extends Comparable<N>> List<T> sortedByName(List<T> rows, Function<T, N> name) {
        return rows.stream().sorted(Comparator.comparing(name)).toList();
    }

    /** Returns a value as text, or a dash if it is null or empty. */
    public static String text(@Nullable Object value) {
        String text = Objects.toString(value, "");
        return text.isEmpty() ? NONE : text;
    }
}
