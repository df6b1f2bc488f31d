package io.wgfabric.cli.logging;

import io.wgfabric.api.internal.RequestId;
import io.wgfabric.cli.output.ErrorMessageFormatter;
import io.wgfabric.protocol.internal.codec.Json;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.temporal.ChronoUnit;
import java.util.logging.Formatter;
import java.util.logging.LogRecord;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ObjectNode;

/**
 * Formats each log record as a single-line JSON object. The fields are {@code time} (UTC), {@code level},
 * {@code logger} and {@code message}, followed where present by {@code requestId} (a {@link RequestId} among the record's
 * parameters), {@code error} and {@code trace}.
 */
public final class JsonLogFormatter extends Formatter {
    private final boolean stackTraces;

    public JsonLogFormatter(boolean stackTraces) {
        this.stackTraces = stackTraces;
    }

    @Override
    public String format(LogRecord record) {
        ObjectNode line = Json.mapper()
                .createObjectNode()
                .put("time", record.getInstant().truncatedTo(ChronoUnit.MILLIS).toString())
                .put("level", TextLogFormatter.levelName(record.getLevel()))
                .put("logger", record.getLoggerName())
                .put("message", formatMessage(record));
        RequestId requestId = findRequestId(record.getParameters());
        if (requestId != null) {
            line.put("requestId", requestId.text());
        }
        Throwable thrown = record.getThrown();
        if (thrown != null) {
            line.put("error", ErrorMessageFormatter.oneLine(thrown));
            if (stackTraces) {
                StringWriter trace = new StringWriter();
                thrown.printStackTrace(new PrintWriter(trace));
                line.put("trace", trace.toString());
            }
        }
        return Json.mapper().writeValueAsString(line) + "\n";
    }

    private static @Nullable RequestId findRequestId(Object @Nullable [] parameters) {
        for (Object parameter : parameters == null ? new Object[0] : parameters) {
            if (parameter instanceof RequestId requestId) {
                return requestId;
            }
        }
        return null;
    }
}
