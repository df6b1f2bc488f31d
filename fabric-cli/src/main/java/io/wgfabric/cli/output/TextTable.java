package io.wgfabric.cli.output;

import java.util.ArrayList;
import java.util.List;

/** A plain-text table whose columns are sized to their content and separated by three spaces. */
public final class TextTable {
    private static final String GAP = "   ";

    private static final int MIN_WRAP_WIDTH = 20;

    private final List<List<Object>> rows = new ArrayList<>();
    private int maxWidth = Integer.MAX_VALUE;

    public TextTable(String... header) {
        rows.add(List.of((Object[]) header));
    }

    public static TextTable of(List<String> header) {
        return new TextTable(header.toArray(String[]::new));
    }

    public void row(List<?> cells) {
        rows.add(List.copyOf(cells));
    }

    public TextTable withMaxWidth(int width) {
        maxWidth = width;
        return this;
    }

    public void row(Object... cells) {
        rows.add(List.of(cells));
    }

    @Override
    public String toString() {
        return render(Terminal.current().colorEnabled);
    }

    String render(boolean color) {
        int columns = rows.get(0).size();
        int[] widths = new int[columns];
        for (List<Object> row : rows) {
            for (int i = 0; i < columns; i++) {
                widths[i] = Math.max(widths[i], String.valueOf(row.get(i)).length());
            }
        }
        int indent = 0;
        for (int i = 0; i < columns - 1; i++) {
            indent += widths[i] + GAP.length();
        }
        StringBuilder out = new StringBuilder();
        for (List<Object> row : rows) {
            StringBuilder line = new StringBuilder();
            for (int i = 0; i < columns - 1; i++) {
                Object cell = row.get(i);
                String text = String.valueOf(cell);
                String shown = color && cell instanceof AnsiColor.ColoredText colored
                        ? colored.color().colorize(text)
                        : text;
                line.append(shown).append(" ".repeat(widths[i] - text.length())).append(GAP);
            }
            List<String> lastCellLines =
                    wrap(String.valueOf(row.get(columns - 1)), Math.max(MIN_WRAP_WIDTH, maxWidth - indent));
            out.append((line + lastCellLines.get(0)).stripTrailing()).append('\n');
            for (String continuation : lastCellLines.subList(1, lastCellLines.size())) {
                out.append(" ".repeat(indent)).append(continuation).append('\n');
            }
        }
        return out.toString();
    }

    private static List<String> wrap(String text, int width) {
        List<String> lines = new ArrayList<>();
        String remaining = text;
        while (remaining.length() > width) {
            int space = remaining.lastIndexOf(' ', width);
            int end = space > 0 ? space : width;
            lines.add(remaining.substring(0, end));
            remaining = remaining.substring(end).strip();
        }
        lines.add(remaining);
        return lines;
    }
}
