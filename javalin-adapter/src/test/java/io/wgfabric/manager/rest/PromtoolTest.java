package io.wgfabric.manager.rest;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.Agent;
import io.wgfabric.agent.JoinClient;
import io.wgfabric.agent.NodeStore;
import io.wgfabric.agent.wireguard.ActualInterface;
import io.wgfabric.agent.wireguard.ActualNetwork;
import io.wgfabric.agent.wireguard.NetworkChange;
import io.wgfabric.agent.wireguard.WireGuardBackend;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Role;
import io.wgfabric.manager.server.TestCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks the metrics of managers and agents, and the alerts, with {@code promtool}. It needs Debian's package
 * {@code prometheus}.
 */
@Timeout(120)
@Tag("interop")
class PromtoolTest {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path root;

    private static void promtool(Path input, String... arguments) throws IOException, InterruptedException {
        Path printed = Files.createDirectories(Path.of("target", "promtool")).resolve(arguments[1] + ".txt");
        List<String> command = new ArrayList<>(List.of(arguments));
        command.add(0, "promtool");
        Process process = new ProcessBuilder(command)
                .directory(MetricsTest.DEPLOY.resolve("prometheus").toFile())
                .redirectErrorStream(true)
                .redirectInput(input.toFile())
                .redirectOutput(printed.toFile())
                .start();
        boolean ended = process.waitFor(60, TimeUnit.SECONDS);
        process.destroyForcibly();
        String said = Files.readString(printed);
        assertTrue(ended, said);
        assertEquals(0, process.exitValue(), said);
    }

    @Test
    void metricsFollowTheRules() throws Exception {
        Path told = Files.createDirectories(Path.of("target", "promtool")).resolve("told.txt");
        try (LoneManager manager = LoneManager.start()) {
            Files.writeString(told, MetricsTest.scrape(manager), StandardCharsets.UTF_8);
        }
        promtool(told, "check", "metrics");
    }

    /** A tunnel without interfaces, as before the first configuration. */
    private static final class NoInterfaces implements WireGuardBackend {
        @Override
        public ActualNetwork read() {
            return new ActualNetwork(ActualInterface.absent(), ActualInterface.absent());
        }

        @Override
        public void apply(List<NetworkChange> changes) {}

        @Override
        public void tearDown() {}

        @Override
        public String description() {
            return "none";
        }
    }

    @Test
    void agentsMetricsFollowTheRules() throws Exception {
        Path told = root.resolve("fabric.prom");
        try (TestCluster cluster = new TestCluster(root)) {
            String token = TestCluster.token(cluster.init("m1"), Role.PEER, 1);
            NodeStore store = new NodeStore(root.resolve("web-1"));
            JoinClient.join(
                    store,
                    new JoinClient.JoinOptions(
                            token,
                            Role.PEER,
                            new NodeName("web-1"),
                            null,
                            TestCluster.freePort(),
                            TestCluster.freePort(),
                            "127.0.0.1",
                            null));
            try (Agent agent = Agent.start(store, List.of(), new NoInterfaces())) {
                agent.exportMetrics(told);
                // This metric appears last: a manager has heard of the node.
                await().atMost(Duration.ofSeconds(60))
                        .until(() ->
                                Files.exists(told) && Files.readString(told).contains("fabric_agent_heard"));
                promtool(told, "check", "metrics");
            }
            assertFalse(Files.exists(told), "what an agent said is over when it ends");
        }
    }

    @Test
    void alertsAreSoundAndFireAndClear() throws Exception {
        Path nothing = Files.createTempFile("promtool", ".txt");
        try {
            promtool(nothing, "check", "rules", "alerts.yaml");
            promtool(nothing, "test", "rules", "alerts.test.yaml");
        } finally {
            Files.delete(nothing);
        }
    }
}
