package io.wgfabric.scale.report;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Locale;

/** Builds HTML that is also well-formed XML, escaping all text and attribute values. */
final class HtmlBuilder {
    private final StringBuilder html = new StringBuilder();
    private final Deque<String> openTags = new ArrayDeque<>();

    /** Opens an element whose attributes are given as alternating names and values. */
    HtmlBuilder open(String tag, Object... attributes) {
        appendStartTag(tag, attributes);
        html.append('>');
        openTags.push(tag);
        return this;
    }

    HtmlBuilder close() {
        html.append("</").append(openTags.pop()).append(">\n");
        return this;
    }

    HtmlBuilder emptyElement(String tag, Object... attributes) {
        appendStartTag(tag, attributes);
        html.append("/>\n");
        return this;
    }

    HtmlBuilder textElement(String tag, String content, Object... attributes) {
        return open(tag, attributes).text(content).close();
    }

    HtmlBuilder text(String content) {
        appendEscaped(content);
        return this;
    }

    private void appendStartTag(String tag, Object... attributes) {
        if (attributes.length % 2 != 0) {
            throw new IllegalArgumentException("attributes must be name-value pairs");
        }
        html.append('<').append(tag);
        for (int i = 0; i < attributes.length; i += 2) {
            html.append(' ').append(attributes[i]).append("=\"");
            Object value = attributes[i + 1];
            appendEscaped(value instanceof Double number ? formatCoordinate(number) : value.toString());
            html.append('"');
        }
    }

    static String formatCoordinate(double value) {
        String formatted = String.format(Locale.ROOT, "%.1f", value);
        return formatted.endsWith(".0") ? formatted.substring(0, formatted.length() - 2) : formatted;
    }

    private void appendEscaped(String content) {
        content.codePoints().forEach(c -> {
            switch (c) {
                case '<' -> html.append("&lt;");
                case '>' -> html.append("&gt;");
                case '&' -> html.append("&amp;");
                case '"' -> html.append("&quot;");
                default -> html.appendCodePoint(isXmlChar(c) ? c : '\uFFFD');
            }
        });
    }

    /** Returns whether a code point is allowed by XML 1.0, section 2.2. */
    private static boolean isXmlChar(int c) {
        return c == '\t'
                || c == '\n'
                || c == '\r'
                || (c >= 0x20 && c <= 0xD7FF)
                || (c >= 0xE000 && c <= 0xFFFD)
                || c >= 0x10000;
    }

    @Override
    public String toString() {
        if (!openTags.isEmpty()) {
            throw new IllegalStateException("unclosed element <" + openTags.peek() + ">");
        }
        return html.toString();
    }
}
