package io.wgfabric.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.wgfabric.cli.output.WatchOption;
import io.wgfabric.core.codec.Json;
import io.wgfabric.manager.server.TestCluster;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class WatchOptionTest {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path root;

    @Test
    void ignoresVolatileFields() {
        String before = WatchOption.fingerprint(Json.mapper().readTree("""
                [{"name":"m1","status":"online","lastSeen":"2026-03-01T00:00:00Z","traffic":{"sent":1}}]"""));

        assertEquals(before, WatchOption.fingerprint(Json.mapper().readTree("""
                [{"name":"m1","status":"online","lastSeen":"2026-03-01T00:00:05Z","cause":"silent for 9 s"}]""")));
        assertNotEquals(before, WatchOption.fingerprint(Json.mapper().readTree("""
                [{"name":"m1","status":"suspect","lastSeen":"2026-03-01T00:00:00Z"}]""")));
        assertEquals(
                WatchOption.fingerprint(Json.mapper().readTree("{\"revision\":1,\"raft\":{\"committed\":7}}")),
                WatchOption.fingerprint(Json.mapper().readTree("{\"revision\":1,\"raft\":{\"committed\":8}}")));
    }

    @Test
    void printsEachChangeOnceWhenPiped() throws Exception {
        try (TestCluster cluster = new TestCluster(root)) {
            cluster.init("m1");
            String dataDir = root.resolve("m1").toString();
            StringWriter out = new StringWriter();
            CommandLine commandLine = FabricCommand.commandLine();
            commandLine.setOut(new PrintWriter(out, true)).setErr(new PrintWriter(new StringWriter(), true));
            Thread watcher = new Thread(
                    () -> commandLine.execute("status", "--watch", "-o", "json", "--data", dataDir), "watcher");
            watcher.start();
            try {
                Awaitility.await()
                        .atMost(Duration.ofSeconds(60))
                        .until(() -> !tokenCounts(out).isEmpty());
                int before = tokenCounts(out).get(0);
                assertEquals(
                        0,
                        CapturedCliResult.execute("token", "create", "--role", "peer", "--data", dataDir)
                                .exitCode());
                Awaitility.await()
                        .atMost(Duration.ofSeconds(60))
                        .until(() -> tokenCounts(out).contains(before + 1));
            } finally {
                watcher.interrupt();
                watcher.join(20_000);
            }
            assertFalse(watcher.isAlive());
            List<String> lines = out.toString().lines().toList();
            for (int i = 1; i < lines.size(); i++) {
                assertNotEquals(
                        WatchOption.fingerprint(Json.mapper().readTree(lines.get(i - 1))),
                        WatchOption.fingerprint(Json.mapper().readTree(lines.get(i))));
            }
        }
    }

    private static List<Integer> tokenCounts(StringWriter out) {
        return out.toString()
                .lines()
                .map(line -> Json.mapper().readTree(line).path("tokens").asInt())
                .toList();
    }
}
