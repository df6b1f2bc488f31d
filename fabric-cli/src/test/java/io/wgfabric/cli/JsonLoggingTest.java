package io.wgfabric.cli;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.cli.logging.ConsoleLogging;
import io.wgfabric.cli.logging.JsonLogFormatter;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.node.JoinClient;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

class JsonLoggingTest extends ClusterTestBase {
    private static final Logger FABRIC_LOGGER = Logger.getLogger("io.wgfabric");

    private final List<String> lines = new CopyOnWriteArrayList<>();

    private final Handler handler = new Handler() {
        private final JsonLogFormatter formatter = new JsonLogFormatter(false);

        @Override
        public void publish(LogRecord record) {
            lines.add(formatter.format(record));
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    };

    private List<JsonNode> recordsContaining(String text) {
        return lines.stream()
                .map(line -> Json.mapper().readTree(line))
                .filter(line -> line.path("message").asString("").contains(text))
                .toList();
    }

    private String loggedRequestId(String text) {
        return recordsContaining(text).get(0).path("requestId").asString();
    }

    private static JoinClient.JoinOptions joinParameters(String token, String name) {
        return new JoinClient.JoinOptions(
                token, NodeRole.PEER, new NodeName(name), null, 51_820, 51_821, "192.0.2.7", null);
    }

    @Test
    void formatsRecordAsSingleLineJson() {
        LogRecord record = new LogRecord(Level.WARNING, "{0} returned\n\"{1}\"");
        record.setLoggerName("io.wgfabric.x");
        record.setInstant(Instant.parse("2026-03-01T00:00:00.123456Z"));
        record.setParameters(new Object[] {"it's {0}", new RequestId("r-1")});
        record.setThrown(new IllegalStateException("no\nroom"));

        String line = new JsonLogFormatter(false).format(record);

        assertEquals(1, line.lines().count());
        JsonNode json = Json.mapper().readTree(line);
        assertEquals("2026-03-01T00:00:00.123Z", json.path("time").asString());
        assertEquals("WARN", json.path("level").asString());
        assertEquals("io.wgfabric.x", json.path("logger").asString());
        assertEquals("it's {0} returned\n\"r-1\"", json.path("message").asString());
        assertEquals("r-1", json.path("requestId").asString());
        assertEquals("no room", json.path("error").asString());
        assertFalse(json.has("trace"));
        assertTrue(Json.mapper()
                .readTree(new JsonLogFormatter(true).format(record))
                .has("trace"));
    }

    @Test
    void joinRequestIdMatchesAcrossAgentManagerAndAuditLogs() throws Exception {
        ManagerServer server = cluster.init("m1");
        String token = TestCluster.issueToken(server, NodeRole.PEER, 1);
        Level previousLevel = FABRIC_LOGGER.getLevel();
        FABRIC_LOGGER.setLevel(Level.INFO);
        FABRIC_LOGGER.addHandler(handler);
        try {
            JoinClient.join(new LocalNodeStore(root.resolve("p1")), joinParameters(token, "web-1"));
            await().until(() -> !recordsContaining("web-1) joined").isEmpty()
                    || !recordsContaining(") joined from").isEmpty());
            String agentRequestId = loggedRequestId("Joined the cluster as web-1");
            String managerRequestId = loggedRequestId(") joined from");

            ControlPlaneException rejection = assertThrows(
                    ControlPlaneException.class,
                    () -> JoinClient.join(new LocalNodeStore(root.resolve("p2")), joinParameters(token, "web-2")));

            CapturedCliResult audit = CapturedCliResult.executeIn(root.resolve("m1"), "audit", "-o", "json");
            assertTrue(agentRequestId.startsWith("join:"), agentRequestId);
            assertEquals(agentRequestId, managerRequestId);
            assertEquals("accepted", outcome(audit, agentRequestId));
            assertEquals("token-used-up", outcome(audit, String.valueOf(rejection.request())));
            assertTrue(lines.stream().noneMatch(line -> line.contains(token)));
        } finally {
            FABRIC_LOGGER.removeHandler(handler);
            FABRIC_LOGGER.setLevel(previousLevel);
        }
    }

    private static String outcome(CapturedCliResult audit, String requestId) {
        return audit.json()
                .valueStream()
                .filter(entry -> entry.path("requestId").asString("").equals(requestId))
                .map(entry -> entry.path("outcome").asString())
                .reduce((first, second) -> second)
                .orElse("not found");
    }

    @Test
    void commandErrorIsLoggedAsJsonRecord() {
        StringWriter err = new StringWriter();
        ConsoleLogging.configure(Level.INFO, false);
        FABRIC_LOGGER.addHandler(handler);
        try {
            ConsoleLogging.printMessage(new PrintWriter(err, true), Level.SEVERE, "fabric: ", "as text", null);
            ConsoleLogging.useJson();
            ConsoleLogging.printMessage(
                    new PrintWriter(err, true), Level.SEVERE, "fabric: ", "it's {0}", new RequestId("r-2"));
        } finally {
            FABRIC_LOGGER.removeHandler(handler);
            ConsoleLogging.configure(Level.INFO, false);
        }

        assertEquals("fabric: as text\n", err.toString());
        JsonNode logged = recordsContaining("it's {0}").get(0);
        assertEquals("ERROR", logged.path("level").asString());
        assertEquals("r-2", logged.path("requestId").asString());
    }

    @Test
    void logFormatMustBeTextOrJson() {
        assertExitCode(2, CapturedCliResult.execute("peer", "run", "--log-format", "xml"));
        CapturedCliResult result =
                CapturedCliResult.execute("peer", "run", "--data", root.toString(), "--log-format", "json");
        ConsoleLogging.configure(Level.INFO, false);
        assertExitCode(1, result);
        assertEquals("", result.err(), "the error should go to the log instead");
    }
}
