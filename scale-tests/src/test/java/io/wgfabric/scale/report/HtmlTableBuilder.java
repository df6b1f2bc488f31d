package io.wgfabric.scale.report;

/** Builds an HTML table with right-aligned numeric columns. */
final class HtmlTableBuilder {
    private final HtmlBuilder out = new HtmlBuilder().open("table");
    private final String[] headings;

    /** Starts an HTML table with the given column headings. Pass no headings for a table of name-value rows. */
    HtmlTableBuilder(String... headings) {
        this.headings = headings.clone();
        if (headings.length > 0) {
            out.open("thead").open("tr");
            for (int i = 0; i < headings.length; i++) {
                appendCell("th", headings[i], i);
            }
            out.close().close();
        }
        out.open("tbody");
    }

    void addRow(String... cells) {
        out.open("tr");
        for (int i = 0; i < cells.length; i++) {
            appendCell("td", cells[i], i);
        }
        out.close();
    }

    private void appendCell(String tag, String text, int column) {
        boolean isText = column == 0 || (headings.length > 0 && isTextColumn(headings[column]));
        if (isText) {
            out.textElement(tag, text);
        } else {
            out.textElement(tag, text, "class", "n");
        }
    }

    private static boolean isTextColumn(String heading) {
        return heading.equals("node") || heading.equals("event");
    }

    String build() {
        return out.close().close().toString();
    }
}
