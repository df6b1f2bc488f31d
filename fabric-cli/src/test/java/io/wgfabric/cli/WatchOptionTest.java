package io.wgfabric.cli;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.wgfabric.cli.output.WatchOption;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.protocol.internal.codec.Json;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class WatchOptionTest extends ClusterTestBase {
    @Test
    void ignoresVolatileFields() {
        String before = fingerprint("""
                [{"name":"m1","status":"online","lastSeen":"2026-03-01T00:00:00Z","traffic":{"sent":1}}]""");

        assertEquals(before, fingerprint("""
                [{"name":"m1","status":"online","lastSeen":"2026-03-01T00:00:05Z","cause":"silent for 9 s"}]"""));
        assertNotEquals(before, fingerprint("""
                [{"name":"m1","status":"suspect","lastSeen":"2026-03-01T00:00:00Z"}]"""));
        assertEquals(
                fingerprint("{\"revision\":1,\"raft\":{\"committed\":7}}"),
                fingerprint("{\"revision\":1,\"raft\":{\"committed\":8}}"));
    }

    private static String fingerprint(String json) {
        return WatchOption.fingerprint(Json.mapper().readTree(json));
    }

    @Test
    @Tag("slow")
    void printsEachChangeOnceWhenPiped() throws Exception {
        cluster.init("m1");
        String dataDir = root.resolve("m1").toString();
        StringWriter out = new StringWriter();
        CommandLine commandLine = RootCommand.commandLine();
        commandLine.setOut(new PrintWriter(out, true)).setErr(new PrintWriter(new StringWriter(), true));
        Thread watcher =
                new Thread(() -> commandLine.execute("status", "--watch", "-o", "json", "--data", dataDir), "watcher");
        watcher.start();
        try {
            await().atMost(Duration.ofSeconds(60)).until(() -> !tokenCounts(out).isEmpty());
            int before = tokenCounts(out).get(0);
            assertExitCode(0, CapturedCliResult.execute("token", "create", "--role", "peer", "--data", dataDir));
            await().atMost(Duration.ofSeconds(60)).until(() -> tokenCounts(out).contains(before + 1));
        } finally {
            watcher.interrupt();
            watcher.join(20_000);
        }
        assertFalse(watcher.isAlive());
        List<String> lines = out.toString().lines().toList();
        for (int i = 1; i < lines.size(); i++) {
            assertNotEquals(fingerprint(lines.get(i - 1)), fingerprint(lines.get(i)));
        }
    }

    private static List<Integer> tokenCounts(StringWriter out) {
        return out.toString()
                .lines()
                .map(line -> Json.mapper().readTree(line).path("tokens").asInt())
                .toList();
    }
}
