package io.wgfabric.scale.report;

import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Tables of figures as a page for people: below each figure a bar, as long as it is beside the largest of its column.
 */
public final class TablePage {
    private static final Pattern NUMBER = Pattern.compile("^-?[0-9][0-9,]*(\\.[0-9]+)?");
    private static final double PERCENT = 100;

    private TablePage() {}

    /**
     * Returns the page.
     *
     * @param about what was measured, and on which machine
     * @param tables the tables, each a list of rows of cells, the headings first; the first column names the row
     */
    public static String of(String title, String about, List<List<List<String>>> tables) {
        Markup out = new Markup().leaf("h1", title).leaf("p", about);
        for (List<List<String>> table : tables) {
            out.open("div", "class", "card").open("table").open("thead").open("tr");
            table.get(0).forEach(heading -> out.leaf("th", heading));
            out.close().close().open("tbody");
            for (List<String> row : table.subList(1, table.size())) {
                out.open("tr");
                for (int column = 0; column < row.size(); column++) {
                    cell(out, row.get(column), column == 0 ? 0 : largest(table, column));
                }
                out.close();
            }
            out.close().close().close();
        }
        return HtmlPage.document(title, out.toString());
    }

    /** @param largest 0 for a cell without a bar */
    private static void cell(Markup out, String text, double largest) {
        out.open("td").text(text);
        double value = value(text);
        if (largest > 0 && value > 0) {
            String width = String.format(Locale.ROOT, "width:%.1f%%", PERCENT * value / largest);
            out.leaf("div", "", "class", "bar", "style", width);
        }
        out.close();
    }

    private static double largest(List<List<String>> table, int column) {
        return table.stream()
                .skip(1)
                .mapToDouble(row -> value(row.get(column)))
                .max()
                .orElse(0);
    }

    /** Returns the number that a text begins with; 0 if it is no number. */
    private static double value(String text) {
        Matcher number = NUMBER.matcher(text);
        return number.find() ? Double.parseDouble(number.group().replace(",", "")) : 0;
    }
}
