package io.wgfabric.scale.report;

import org.jspecify.annotations.Nullable;

/**
 * A named number or text in a report. {@code value} is null for text, and {@code group} empty for a headline. Only a
 * headline has a {@code note}, which may be empty.
 */
record ReportEntry(String group, String name, @Nullable Double value, String text, String unit, String note) {

    static ReportEntry headline(String name, double value, String unit, String note) {
        return new ReportEntry("", name, value, NumberFormats.format(value), unit, note);
    }

    static ReportEntry of(String group, String name, double value, String unit) {
        return new ReportEntry(group, name, value, NumberFormats.format(value), unit, "");
    }

    static ReportEntry of(String group, String name, String text) {
        return new ReportEntry(group, name, null, text, "", "");
    }
}
