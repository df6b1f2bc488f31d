package io.wgfabric.manager.internal.server;

import java.io.ByteArrayOutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.logging.Formatter;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;

/** Captures all log output of this process until it is closed. */
public final class CapturedLog extends Handler implements AutoCloseable {
    private static final int MAX_BYTES = 256 << 20;

    private static final Logger ROOT = Logger.getLogger("");

    /** The log levels used while capturing. Jetty and the JDK HTTP client would log headers below {@code INFO}. */
    private static final Map<Logger, Level> CAPTURE_LEVELS = Map.of(
            Logger.getLogger("io.wgfabric"), Level.ALL,
            Logger.getLogger("io.javalin"), Level.ALL,
            Logger.getLogger("org.eclipse.jetty"), Level.INFO,
            Logger.getLogger("org.jgroups"), Level.ALL);

    private final Formatter formatter = new SimpleFormatter();
    private final ByteArrayOutputStream text = new ByteArrayOutputStream();
    private final Map<Logger, Level> previousLevels = new HashMap<>();
    private final Level previousRootLevel = ROOT.getLevel();

    private CapturedLog() {
        setLevel(Level.ALL);
    }

    public static CapturedLog start() {
        CapturedLog log = new CapturedLog();
        ROOT.addHandler(log);
        ROOT.setLevel(Level.INFO);
        CAPTURE_LEVELS.forEach((logger, level) -> {
            log.previousLevels.put(logger, logger.getLevel());
            logger.setLevel(level);
        });
        return log;
    }

    @Override
    public synchronized void publish(LogRecord record) {
        StringWriter line = new StringWriter();
        line.append(record.getLoggerName()).append(' ').append(formatter.formatMessage(record));
        if (record.getParameters() != null) {
            line.append(' ').append(Arrays.toString(record.getParameters()));
        }
        if (record.getThrown() != null) {
            record.getThrown().printStackTrace(new PrintWriter(line, true));
        }
        line.append('\n');
        if (text.size() > MAX_BYTES) {
            throw new IllegalStateException("captured log output exceeds the size limit");
        }
        text.writeBytes(line.toString().getBytes(StandardCharsets.UTF_8));
    }

    public synchronized byte[] text() {
        return text.toByteArray();
    }

    @Override
    public void flush() {}

    @Override
    public void close() {
        ROOT.removeHandler(this);
        ROOT.setLevel(previousRootLevel);
        previousLevels.forEach(Logger::setLevel);
    }
}
