package io.wgfabric.cli;

import io.wgfabric.cli.logging.ConsoleLogging;
import java.util.Locale;
import picocli.CommandLine.Option;

/** Logging options of the long-running commands. */
final class LoggingOptions {

    enum LogFormat {
        TEXT,
        JSON;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Option(
            names = "--log-format",
            paramLabel = "text|json",
            defaultValue = "${env:FABRIC_LOG_FORMAT:-text}",
            description =
                    "Log format: text, or json for one JSON object per line (env FABRIC_LOG_FORMAT). Default: text.")
    private LogFormat format = LogFormat.TEXT;

    void apply() {
        if (format == LogFormat.JSON) {
            ConsoleLogging.useJson();
        }
    }
}
