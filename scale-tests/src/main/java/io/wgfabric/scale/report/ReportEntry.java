package io.wgfabric.scale.report;

import org.jspecify.annotations.Nullable;

/**
 * A named numeric or text value in a report.
 *
 * @param group the subject that it describes, or empty for the whole run
 * @param value the numeric value, or null for a text entry
 * @param text the value formatted for display
 * @param unit the unit of the value; may be empty
 */
record ReportEntry(String group, String name, @Nullable Double value, String text, String unit) {

    static ReportEntry of(String group, String name, double value, String unit) {
        return new ReportEntry(group, name, value, NumberFormats.format(value), unit);
    }

    static ReportEntry of(String group, String name, String text) {
        return new ReportEntry(group, name, null, text, "");
    }
}
