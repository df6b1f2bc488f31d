package io.wgfabric.javalin.cli;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import tools.jackson.databind.JsonNode;

/** Formats values for the cells of a table. */
final class Cells {
    private static final String NONE = "-";

    private Cells() {}

    /** Formats a number of bytes in at most four characters, in powers of 1000. */
    static String bytes(long count) {
        String units = "KMGTPE";
        double left = count;
        int unit = -1;
        while (left >= 999.5 && unit < units.length() - 1) {
            left /= 1000;
            unit++;
        }
        if (unit < 0) {
            return String.valueOf(count);
        }
        return String.format(Locale.ROOT, left < 9.95 ? "%.1f" : "%.0f", left) + units.charAt(unit);
    }

    /** Returns the role of a node or a token as people say it. */
    static String role(JsonNode row) {
        return row.path("role").asString().replace("mgmt", "manager");
    }

    static String joined(JsonNode array) {
        List<String> items = new ArrayList<>();
        array.forEach(item -> items.add(item.asString()));
        return items.isEmpty() ? NONE : String.join(",", items);
    }

    /** Sorts rows by name, as people look for them; the managers sort by ids, which are random. */
    static List<JsonNode> byName(JsonNode rows) {
        return rows.valueStream()
                .sorted(Comparator.comparing(row -> row.path("name").asString("")))
                .toList();
    }

    /** Returns a field as text, or a dash if it is missing. */
    static String text(JsonNode object, String field) {
        JsonNode value = object.path(field);
        return value.isValueNode() && !value.isNull() && !value.asString().isEmpty() ? value.asString() : NONE;
    }
}
