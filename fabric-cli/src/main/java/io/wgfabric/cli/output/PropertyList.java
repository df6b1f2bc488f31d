package io.wgfabric.cli.output;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The details of one object, as a label and a value per line. */
public final class PropertyList {
    private static final String GAP = "   ";

    private final List<Map.Entry<String, String>> lines = new ArrayList<>();

    /** Adds a line, unless the value is null or an empty collection. */
    public PropertyList add(String label, @Nullable Object value) {
        String text = value instanceof Collection<?> items
                ? items.stream().map(String::valueOf).collect(Collectors.joining(", "))
                : Objects.toString(value, "");
        if (!text.isEmpty()) {
            lines.add(Map.entry(label, text));
        }
        return this;
    }

    /** Adds a time together with its distance from now, unless it is null. */
    public PropertyList addTime(String label, @Nullable Instant time, Instant now) {
        return add(
                label,
                time == null
                        ? null
                        : time.truncatedTo(ChronoUnit.SECONDS) + " (" + TimeFormat.formatRelative(time, now) + ")");
    }

    @Override
    public String toString() {
        int width =
                lines.stream().mapToInt(line -> line.getKey().length()).max().orElse(0);
        return lines.stream()
                .map(line -> line.getKey() + " ".repeat(width - line.getKey().length()) + GAP + line.getValue() + "\n")
                .collect(Collectors.joining());
    }
}
