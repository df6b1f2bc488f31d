package io.wgfabric.scale.docs;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Renders terminal output as an SVG image. Keeps colors (ECMA-48 SGR) and drops overwritten lines. */
final class TerminalSvgRenderer {
    private static final double COLUMN_WIDTH = 7.8;
    private static final int ROW_HEIGHT = 18;
    private static final int MARGIN = 18;

    private static final Pattern OVERWRITTEN_TEXT = Pattern.compile("(?m)^.*\\r(\\u001b\\[(K|2K))?");
    private static final Pattern STYLE = Pattern.compile("\\u001b\\[([0-9;]*)m");

    /** Maps SGR codes to SVG attributes that are legible on the dark background. */
    private static final Map<String, String> STYLES = Map.of(
            "1", "font-weight=\"bold\"",
            "31", "fill=\"#ff7b72\"",
            "1;31", "fill=\"#ff7b72\" font-weight=\"bold\"",
            "32", "fill=\"#56d364\"",
            "33", "fill=\"#e3b341\"");

    private static final String SVG_BACKGROUND = "<rect width=\"100%\" height=\"100%\" rx=\"8\" fill=\"#0d1117\"/>\n"
            + "<g fill=\"#e6edf3\" font-size=\"13\" xml:space=\"preserve\""
            + " font-family=\"ui-monospace,Menlo,Consolas,'DejaVu Sans Mono',monospace\">\n";

    private TerminalSvgRenderer() {}

    static String render(String command, String output) {
        String text = "\u001b[1m$ " + command + "\u001b[0m\n"
                + OVERWRITTEN_TEXT.matcher(output).replaceAll("").stripTrailing();
        List<String> lines = text.lines().toList();
        int columns = lines.stream()
                .mapToInt(TerminalSvgRenderer::visibleLength)
                .max()
                .orElse(0);
        long width = Math.round(columns * COLUMN_WIDTH) + 2 * MARGIN;
        int height = lines.size() * ROW_HEIGHT + 2 * MARGIN;
        StringBuilder svg = new StringBuilder(
                "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 " + width + " " + height + "\" width=\""
                        + width + "\" role=\"img\" aria-label=\"" + escapeXml(command) + "\">\n" + SVG_BACKGROUND);
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (visibleLength(line) > 0) {
                // Setting textLength keeps the columns aligned in any font.
                svg.append(String.format(
                        Locale.ROOT,
                        "<text x=\"%d\" y=\"%d\" textLength=\"%.1f\">%s</text>%n",
                        MARGIN,
                        MARGIN + i * ROW_HEIGHT + 13,
                        visibleLength(line) * COLUMN_WIDTH,
                        renderSpans(line)));
            }
        }
        return svg.append("</g>\n</svg>\n").toString();
    }

    private static int visibleLength(String line) {
        String visible = STYLE.matcher(line).replaceAll("");
        return visible.codePointCount(0, visible.length());
    }

    private static String renderSpans(String line) {
        StringBuilder spans = new StringBuilder();
        Matcher matcher = STYLE.matcher(line);
        String style = "";
        int from = 0;
        while (matcher.find()) {
            appendSpan(spans, style, line.substring(from, matcher.start()));
            style = STYLES.getOrDefault(matcher.group(1), "");
            from = matcher.end();
        }
        appendSpan(spans, style, line.substring(from));
        return spans.toString();
    }

    private static void appendSpan(StringBuilder spans, String style, String text) {
        if (!text.isEmpty()) {
            spans.append(style.isEmpty() ? escapeXml(text) : "<tspan " + style + ">" + escapeXml(text) + "</tspan>");
        }
    }

    private static String escapeXml(String text) {
        return text.replace("&", "&amp;")
                .replace("<", "&lt;")
                .replace(">", "&gt;")
                .replace("\"", "&quot;");
    }
}
