package io.wgfabric.scale.report;

import io.wgfabric.simulation.internal.machine.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A Markdown table whose columns are padded to be readable as plain text. */
public final class MarkdownTable {
    private final List<List<String>> rows = new ArrayList<>();

    public MarkdownTable(String... headings) {
        rows.add(List.of(headings));
    }

    public void addRow(Object... cells) {
        if (cells.length != rows.get(0).size()) {
            throw new IllegalArgumentException(
                    "row must have " + rows.get(0).size() + " cells, but has " + cells.length);
        }
        rows.add(Stream.of(cells)
                .map(cell -> cell instanceof Duration duration ? Durations.format(duration) : cell.toString())
                .toList());
    }

    /** Returns all rows, starting with the header row. */
    public List<List<String>> rows() {
        return List.copyOf(rows);
    }

    private int columnWidth(int column) {
        return rows.stream().mapToInt(row -> row.get(column).length()).max().orElse(0);
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        for (int rowIndex = 0; rowIndex < rows.size(); rowIndex++) {
            List<String> row = rows.get(rowIndex);
            for (int column = 0; column < row.size(); column++) {
                String cell = row.get(column);
                text.append("| ").append(cell).append(" ".repeat(columnWidth(column) - cell.length() + 1));
            }
            text.append("|\n");
            if (rowIndex == 0) {
                for (int column = 0; column < row.size(); column++) {
                    text.append('|').append("-".repeat(columnWidth(column) + 2));
                }
                text.append("|\n");
            }
        }
        return text.toString();
    }
}
