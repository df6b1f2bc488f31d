package io.wgfabric.javalin.cli;

import io.wgfabric.api.RequestId;
import java.io.PrintWriter;
import java.util.logging.ConsoleHandler;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/** Writes log records to standard error, one line each; records of libraries only from warnings on. */
final class Logs {
    /** These references keep the loggers: Java forgets a logger that nobody refers to, and its level with it. */
    private static final Logger OURS = Logger.getLogger("io.wgfabric");

    /** Javalin would warn of every mistake of any client; the metrics count those instead. */
    private static final Logger JAVALIN = Logger.getLogger("io.javalin");

    private static final ConsoleHandler CONSOLE = new ConsoleHandler();

    private static volatile boolean json;
    private static volatile boolean withTraces;

    private Logs() {}

    /** @param level the level of our own records */
    static void configure(Level level, boolean traces) {
        Logger root = Logger.getLogger("");
        for (Handler handler : root.getHandlers()) {
            root.removeHandler(handler);
        }
        json = false;
        withTraces = traces;
        CONSOLE.setLevel(Level.ALL);
        CONSOLE.setFormatter(new LineFormatter(traces));
        CONSOLE.setFilter(record -> traces || !isCommonplace(record));
        root.addHandler(CONSOLE);
        root.setLevel(Level.WARNING);
        JAVALIN.setLevel(Level.SEVERE);
        OURS.setLevel(level);
    }

    /** Writes each record as a JSON object from now on, and also the messages of a command on standard error. */
    static void useJson() {
        CONSOLE.setFormatter(new JsonFormatter(withTraces));
        json = true;
    }

    /**
     * Writes a line to standard error, as a log record if these are JSON.
     *
     * @param prefix the beginning of the line if it is text
     * @param request the request that the line is about, if it is known
     */
    static void say(PrintWriter err, Level level, String prefix, String line, @Nullable RequestId request) {
        if (json && !Terminal.isRemote()) {
            // The line is a parameter, so that nothing in it is taken for a pattern.
            OURS.log(level, "{0}", new Object[] {line, request});
        } else {
            err.println(prefix + line);
            err.flush();
        }
    }

    /**
     * Returns whether a record needs nobody's attention. Two managers that connect to each other at once close one
     * connection, and a manager that stops closes all. Jetty warns of every queue with a limit, and ours has one on
     * purpose.
     */
    private static boolean isCommonplace(LogRecord record) {
        String name = record.getLoggerName();
        String message = record.getMessage();
        if (name == null || message == null) {
            return false;
        }
        return name.startsWith("org.eclipse.jetty.")
                ? message.contains("BlockingArrayQueue bounded at")
                : name.startsWith("org.jgroups.")
                        && (message.contains("failed sending graceful close") || message.contains("Socket is closed"));
    }
}
