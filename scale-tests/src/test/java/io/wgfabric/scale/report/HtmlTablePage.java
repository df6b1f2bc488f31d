package io.wgfabric.scale.report;

import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Renders result tables as an HTML page. Each number gets a bar, scaled to its column's maximum. */
public final class HtmlTablePage {
    private static final Pattern NUMBER = Pattern.compile("^-?[0-9][0-9,]*(\\.[0-9]+)?");
    private static final double PERCENT = 100;

    private HtmlTablePage() {}

    /** Renders tables as an HTML page. Each table is a list of rows, starting with the header row. */
    public static String render(String title, String description, List<List<List<String>>> tables) {
        HtmlBuilder out = new HtmlBuilder().textElement("h1", title).textElement("p", description);
        for (List<List<String>> table : tables) {
            out.open("div", "class", "card").open("table").open("thead").open("tr");
            table.get(0).forEach(heading -> out.textElement("th", heading));
            out.close().close().open("tbody");
            for (List<String> row : table.subList(1, table.size())) {
                out.open("tr");
                for (int column = 0; column < row.size(); column++) {
                    appendCell(out, row.get(column), column == 0 ? 0 : columnMax(table, column));
                }
                out.close();
            }
            out.close().close().close();
        }
        return HtmlReportRenderer.document(title, out.toString());
    }

    /**
     * Appends a table cell that shows its value as a bar. {@code columnMax} is the value of a full bar; 0 omits the
     * bar.
     */
    private static void appendCell(HtmlBuilder out, String text, double columnMax) {
        out.open("td").text(text);
        double value = parseLeadingNumber(text);
        if (columnMax > 0 && value > 0) {
            String width = String.format(Locale.ROOT, "width:%.1f%%", PERCENT * value / columnMax);
            out.textElement("div", "", "class", "bar", "style", width);
        }
        out.close();
    }

    private static double columnMax(List<List<String>> table, int column) {
        return table.stream()
                .skip(1)
                .mapToDouble(row -> parseLeadingNumber(row.get(column)))
                .max()
                .orElse(0);
    }

    private static double parseLeadingNumber(String text) {
        Matcher matcher = NUMBER.matcher(text);
        return matcher.find() ? Double.parseDouble(matcher.group().replace(",", "")) : 0;
    }
}
