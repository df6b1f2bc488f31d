package io.wgfabric.cli.output;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import tools.jackson.databind.JsonNode;

/** Formats values for table cells. */
public final class TableCells {
    private static final String NONE = "-";

    private TableCells() {}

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

    /** Returns the display name of a node's or token's role. */
    public static String role(JsonNode row) {
        return row.path("role").asString().replace("mgmt", "manager");
    }

    /** Returns the display name of a signing key, state or check that JSON output spells differently. */
    public static String label(String value) {
        return switch (value) {
            case "authority" -> "ca";
            case "config" -> "netmap";
            case "at-rest" -> "stable";
            case "next-known" -> "publishing";
            case "old-kept" -> "retiring";
            case "resting" -> "cool-down";
            case "rights" -> "permissions";
            case "root" -> "privileges";
            case "way" -> "routing";
            default -> value;
        };
    }

    public static String join(JsonNode array) {
        List<String> items = new ArrayList<>();
        array.forEach(item -> items.add(item.asString()));
        return items.isEmpty() ? NONE : String.join(",", items);
    }

    /** Sorts rows by name. The API returns them in the order of their random IDs. */
    public static List<JsonNode> sortedByName(JsonNode rows) {
        return rows.valueStream()
                .sorted(Comparator.comparing(row -> row.path("name").asString("")))
                .toList();
    }

    /** Returns a field as text, or a dash if it is missing. */
    public static String text(JsonNode object, String field) {
        JsonNode value = object.path(field);
        return value.isValueNode() && !value.isNull() && !value.asString().isEmpty() ? value.asString() : NONE;
    }
}
