package io.wgfabric.javalin.cli;

import java.util.Locale;
import picocli.CommandLine.Option;

/** The options of the log that a long-running program writes. */
final class LogOptions {

    /** The form of a line of the log. */
    enum LogFormat {
        TEXT,
        JSON;

        /** Returns the name as users write it and shells complete it. */
        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Option(
            names = "--log-format",
            paramLabel = "text|json",
            defaultValue = "${env:FABRIC_LOG_FORMAT:-text}",
            description = "A line of text, or a JSON object a line (env FABRIC_LOG_FORMAT); text if left out.")
    private LogFormat format = LogFormat.TEXT;

    void read(PlainLine line) {
        format = LogFormat.valueOf(
                line.take("--log-format", "FABRIC_LOG_FORMAT").orElse("text").toUpperCase(Locale.ROOT));
    }

    /** Applies the options to all records from now on. */
    void apply() {
        if (format == LogFormat.JSON) {
            Logs.useJson();
        }
    }
}
