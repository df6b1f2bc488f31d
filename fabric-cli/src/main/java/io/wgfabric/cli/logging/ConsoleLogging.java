package io.wgfabric.cli.logging;

import io.wgfabric.api.internal.RequestId;
import io.wgfabric.cli.output.Terminal;
import java.io.PrintWriter;
import java.util.logging.ConsoleHandler;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/** Configures logging to standard error, one line per record. Libraries log only warnings and errors. */
public final class ConsoleLogging {
    /**
     * The parent of all {@code io.wgfabric} loggers. Without a strong reference, it would be garbage-collected with its
     * level.
     */
    private static final Logger FABRIC_LOGGER = Logger.getLogger("io.wgfabric");

    /** Javalin's logger. Its warnings about client errors are suppressed, because metrics count those errors. */
    private static final Logger JAVALIN_LOGGER = Logger.getLogger("io.javalin");

    private static final ConsoleHandler CONSOLE = new ConsoleHandler();

    private static volatile boolean json;
    private static volatile boolean printStackTraces;

    private ConsoleLogging() {}

    /** Sends all log records to standard error as text. The level applies to this project's loggers. */
    public static void configure(Level level, boolean stackTraces) {
        Logger root = Logger.getLogger("");
        for (Handler handler : root.getHandlers()) {
            root.removeHandler(handler);
        }
        json = false;
        printStackTraces = stackTraces;
        CONSOLE.setLevel(Level.ALL);
        CONSOLE.setFormatter(new TextLogFormatter(stackTraces));
        CONSOLE.setFilter(record -> stackTraces || !isBenign(record));
        root.addHandler(CONSOLE);
        root.setLevel(Level.WARNING);
        JAVALIN_LOGGER.setLevel(Level.SEVERE);
        FABRIC_LOGGER.setLevel(level);
    }

    /** Switches log output to JSON. This includes the messages that commands print to standard error. */
    public static void useJson() {
        CONSOLE.setFormatter(new JsonLogFormatter(printStackTraces));
        json = true;
    }

    /** Writes a prefixed line to standard error. With JSON logging, writes a log record without the prefix instead. */
    public static void printMessage(
            PrintWriter err, Level level, String prefix, String line, @Nullable RequestId requestId) {
        if (json && !Terminal.isRemote()) {
            // Pass the message as a parameter so that it is not interpreted as a format pattern.
            FABRIC_LOGGER.log(level, "{0}", new Object[] {line, requestId});
        } else {
            err.println(prefix + line);
            err.flush();
        }
    }

    /**
     * Returns whether a library's log record is harmless noise. Jetty warns about any bounded queue, and ours is
     * bounded on purpose.
     */
    private static boolean isBenign(LogRecord record) {
        String name = record.getLoggerName();
        String message = record.getMessage();
        if (name == null || message == null) {
            return false;
        }
        return name.startsWith("org.eclipse.jetty.") && message.contains("Detected thread pool queue");
    }
}
