package io.wgfabric.cli.logging;

import io.wgfabric.cli.output.ErrorMessageFormatter;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.logging.Formatter;
import java.util.logging.Level;
import java.util.logging.LogRecord;

/** Formats each log record as one line of text: UTC time, level and message. */
final class TextLogFormatter extends Formatter {
    private final boolean stackTraces;

    TextLogFormatter(boolean stackTraces) {
        this.stackTraces = stackTraces;
    }

    @Override
    public String format(LogRecord record) {
        StringBuilder out = new StringBuilder(160)
                .append(DateTimeFormatter.ISO_INSTANT.format(
                        record.getInstant().atZone(ZoneOffset.UTC).truncatedTo(ChronoUnit.MILLIS)))
                .append(' ')
                .append(levelName(record.getLevel()))
                .append(' ')
                .append(formatMessage(record).replace('\n', ' '));
        Throwable thrown = record.getThrown();
        if (thrown != null && stackTraces) {
            StringWriter trace = new StringWriter();
            thrown.printStackTrace(new PrintWriter(trace));
            out.append('\n').append(trace.toString().stripTrailing());
        } else if (thrown != null) {
            out.append(": ").append(ErrorMessageFormatter.oneLine(thrown));
        }
        return out.append(System.lineSeparator()).toString();
    }

    static String levelName(Level level) {
        if (level.equals(Level.FINE)) {
            return "DEBUG";
        }
        if (level.equals(Level.SEVERE)) {
            return "ERROR";
        }
        return level.equals(Level.WARNING) ? "WARN" : level.getName().toUpperCase(Locale.ROOT);
    }
}
