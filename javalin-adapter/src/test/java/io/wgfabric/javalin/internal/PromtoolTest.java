package io.wgfabric.javalin.internal;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.Agent;
import io.wgfabric.agent.internal.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.internal.wireguard.WireGuardBackend;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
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

/** Checks metrics and alert rules with {@code promtool}, from the Debian package {@code prometheus}. */
@Timeout(120)
@Tag("monitoring")
class PromtoolTest extends ClusterTestBase {
    private static void promtool(Path input, String... arguments) throws IOException, InterruptedException {
        Path outputFile = Files.createDirectories(Path.of("target", "promtool")).resolve(arguments[1] + ".txt");
        List<String> command = new ArrayList<>(List.of(arguments));
        command.add(0, "promtool");
        Process process = new ProcessBuilder(command)
                .directory(ManagerMetricsTest.DEPLOY.resolve("prometheus").toFile())
                .redirectErrorStream(true)
                .redirectInput(input.toFile())
                .redirectOutput(outputFile.toFile())
                .start();
        boolean exited = process.waitFor(60, TimeUnit.SECONDS);
        process.destroyForcibly();
        String output = Files.readString(outputFile);
        assertTrue(exited, output);
        assertEquals(0, process.exitValue(), output);
    }

    @Test
    void managerMetricsPassLint() throws Exception {
        Path metricsFile =
                Files.createDirectories(Path.of("target", "promtool")).resolve("manager-metrics.txt");
        try (TestManager manager = TestManager.start()) {
            Files.writeString(metricsFile, ManagerMetricsTest.scrape(manager), StandardCharsets.UTF_8);
        }
        promtool(metricsFile, "check", "metrics");
    }

    private static final class EmptyBackend implements WireGuardBackend {
        @Override
        public ObservedWireGuardState read() {
            return new ObservedWireGuardState(ObservedInterfaceState.absent(), ObservedInterfaceState.absent());
        }

        @Override
        public void apply(List<WireGuardChange> changes) {}

        @Override
        public void tearDown() {}

        @Override
        public String description() {
            return "none";
        }
    }

    @Test
    void agentMetricsPassLint() throws Exception {
        Path metricsFile = root.resolve("fabric.prom");
        String token = TestCluster.issueToken(cluster.init("m1"), NodeRole.PEER, 1);
        LocalNodeStore store = new LocalNodeStore(root.resolve("web-1"));
        TestCluster.joinAsPeer(store, "web-1", token);
        try (Agent agent = Agent.start(store, List.of(), new EmptyBackend())) {
            agent.exportMetrics(metricsFile);
            // This metric appears last, once a manager has received a heartbeat from the node.
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> Files.exists(metricsFile)
                            && Files.readString(metricsFile).contains("fabric_agent_last_contact"));
            promtool(metricsFile, "check", "metrics");
        }
        assertFalse(Files.exists(metricsFile), "agent should delete its metrics file when it stops");
    }

    @Test
    void alertRulesAreValidAndPassTheirTests() throws Exception {
        Path emptyInput = Files.createTempFile("promtool", ".txt");
        try {
            promtool(emptyInput, "check", "rules", "alerts.yaml");
            promtool(emptyInput, "test", "rules", "alerts.test.yaml");
        } finally {
            Files.delete(emptyInput);
        }
    }
}
