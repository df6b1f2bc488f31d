package io.wgfabric.webui;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.membership.NodeClientFactory;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.identity.OperatorRole;
import io.wgfabric.cli.CapturedCliResult;
import io.wgfabric.core.internal.keys.KeyCommands.RotateNodeKey;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests that every Grafana panel and alert rule has data. Requires the Debian package {@code prometheus}. */
@Timeout(360)
@Tag("monitoring")
class DashboardQueriesTest {
    private static final Path DEPLOY = Path.of("..", "deploy");
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** Matches a metric selector, including its labels, in an alert rule. */
    private static final Pattern SELECTOR =
            Pattern.compile("(?<!:)\\b(?:up|(?:fabric|jvm|node:fabric)_[a-z_:]+)\\b(?:\\{[^}]*})?");

    private final HttpClient http = HttpClient.newHttpClient();

    @TempDir
    private Path root;

    private int port;

    /** Writes the shipped Prometheus configuration, adapted to the test's addresses, files and intervals. */
    private Path writeConfig(BrowserTestCluster fixture) throws IOException {
        JsonNode viewer = Json.mapper().readTree(Files.readAllBytes(fixture.createOperator(OperatorRole.VIEWER)));
        Files.writeString(
                root.resolve("fabric.credential"), viewer.path("credential").asString());
        String targets = fixture.managers.stream()
                .map(manager -> "'127.0.0.1:" + manager.settings().port() + "'")
                .collect(Collectors.joining(", "));
        Path data = root.resolve("managers")
                .resolve(fixture.managers.get(0).settings().name());
        Files.writeString(
                root.resolve("fabric-ca.pem"),
                CapturedCliResult.executeIn(data, "ca", "export").out());
        String adapted = Files.readString(DEPLOY.resolve("prometheus/prometheus.yaml"))
                .replaceFirst("targets: \\[.*]", "targets: [" + targets + "]")
                .replace("scrape_interval: 15s", "scrape_interval: 2s")
                .replace("/etc/prometheus", root.toString());
        assertTrue(adapted.contains(targets), adapted);
        String rules = Files.readString(DEPLOY.resolve("prometheus/alerts.yaml"));
        Files.writeString(root.resolve("alerts.yaml"), rules.replace("interval: 30s", "interval: 1s"));
        return Files.writeString(root.resolve("prometheus.yaml"), adapted);
    }

    private Process startPrometheus(Path configuration) throws IOException {
        port = TestCluster.freePort();
        return new ProcessBuilder(
                        "prometheus",
                        "--config.file=" + configuration,
                        "--storage.tsdb.path=" + root.resolve("series"),
                        "--web.listen-address=127.0.0.1:" + port)
                .redirectErrorStream(true)
                .redirectOutput(Files.createDirectories(Path.of("target", "promtool"))
                        .resolve("prometheus.txt")
                        .toFile())
                .start();
    }

    private JsonNode queryApi(String path) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/api/v1/" + path))
                .timeout(Duration.ofSeconds(10))
                .build();
        String body = http.send(request, BodyHandlers.ofString()).body();
        JsonNode json = Json.mapper().readTree(body);
        assertEquals("success", json.path("status").asString(""), path + ": " + body);
        return json.path("data");
    }

    /** Returns whether the query yields at least one series with a numeric value. */
    private boolean hasData(String query) throws IOException, InterruptedException {
        JsonNode data = queryApi("query?query=" + URLEncoder.encode(query, StandardCharsets.UTF_8));
        return data.path("result")
                .valueStream()
                .anyMatch(
                        series -> !series.path("value").path(1).asString("NaN").equals("NaN"));
    }

    /** Returns the dashboard's queries with their variables substituted. */
    private static Set<String> dashboardQueries() throws IOException {
        Set<String> queries = new TreeSet<>();
        JsonNode dashboard = Json.mapper().readTree(Files.readAllBytes(DEPLOY.resolve("grafana/fabric.json")));
        for (JsonNode panel : dashboard.path("panels")) {
            for (JsonNode target : panel.path("targets")) {
                String query = target.path("expr").asString("");
                // Some panels filter out healthy nodes, and simulated nodes cannot complete a key rotation.
                queries.add(query.replace("$job", "fabric")
                        .replace("$__rate_interval", "10s")
                        .replace(" > 0", "")
                        .replace("completed", "canceled"));
            }
        }
        assertTrue(queries.size() > 20 && queries.stream().noneMatch(query -> query.contains("$")), queries.toString());
        return queries;
    }

    private static Set<String> alertSelectors() throws IOException {
        return SELECTOR.matcher(Files.readString(DEPLOY.resolve("prometheus/alerts.yaml"))
                        .replaceAll("(?m)^ *(?:#|summary:|runbook_url:).*$", ""))
                .results()
                .map(match -> match.group())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Triggers otherwise rare events: a join, a key rotation, a departure and a rejected join. */
    private static void triggerEvents(BrowserTestCluster fixture, String token, int round) throws IOException {
        NodeId node = fixture.nodes.join("web-" + round, token);
        TestCluster.submit(fixture.managers.get(0), new RotateNodeKey(node));
        TestCluster.submit(fixture.managers.get(0), new RemoveNode(node, "test"));
        fixture.nodes.stopHeartbeats("web-" + round);
        try {
            fixture.nodes.join("nobody-" + round, token.substring(0, token.length() - 4) + "AAAA");
        } catch (ControlPlaneException e) {
            assertTrue(e.isRejection(), e.getMessage());
        }
    }

    private Stream<JsonNode> alertRules() throws IOException, InterruptedException {
        return queryApi("rules").at("/groups/0/rules").valueStream();
    }

    private String stateOf(String alert) throws IOException, InterruptedException {
        return alertRules()
                .filter(rule -> rule.path("name").asString("").equals(alert))
                .findFirst()
                .orElseThrow()
                .path("state")
                .asString("");
    }

    /** Waits until every Prometheus query has returned data. Generates node activity in the meantime. */
    private void awaitData(BrowserTestCluster fixture, Set<String> queries) throws IOException, InterruptedException {
        String token = fixture.createToken(1000);
        fixture.nodes.join("listener", token);
        LocalNodeStore watcher = new LocalNodeStore(root.resolve("managers/nodes/listener"));
        try (InputStream watchStream = NodeClientFactory.of(watcher).openStream("/v1/watch")) {
            assertTrue(watchStream.read() >= 0);
            Set<String> pending = new TreeSet<>(queries);
            int round = 0;
            long deadline = System.nanoTime() + TIMEOUT.toNanos();
            while (!pending.isEmpty() && System.nanoTime() < deadline) {
                triggerEvents(fixture, token, round++);
                for (String query : List.copyOf(pending)) {
                    if (hasData(query)) {
                        pending.remove(query);
                    }
                }
            }
            assertEquals(Set.of(), pending, "no data after " + round + " joins");
        }
    }

    private void assertAlertsWork(BrowserTestCluster fixture) throws IOException, InterruptedException {
        List<String> unhealthy = alertRules()
                .filter(rule -> !rule.path("health").asString("").equals("ok"))
                .map(JsonNode::toString)
                .toList();
        assertEquals(List.of(), unhealthy);
        // On a busy host, a manager may have missed a scrape.
        await().atMost(TIMEOUT).until(() -> stateOf("FabricManagerDown").equals("inactive"));
        fixture.managers.get(2).close();
        await("FabricManagerDown alert to become pending")
                .atMost(TIMEOUT)
                .until(() -> stateOf("FabricManagerDown").equals("pending"));
    }

    @Test
    void everyPanelAndAlertHasData() throws Exception {
        try (BrowserTestCluster fixture = new BrowserTestCluster(root.resolve("managers"), 3)) {
            Process prometheus = startPrometheus(writeConfig(fixture));
            try {
                await().atMost(TIMEOUT)
                        .ignoreExceptions()
                        .until(() -> hasData("sum(up{job=\"fabric\"}) == " + fixture.managers.size()));
                Set<String> queries = new TreeSet<>(dashboardQueries());
                queries.addAll(alertSelectors());
                awaitData(fixture, queries);
                assertAlertsWork(fixture);
            } finally {
                prometheus.destroy();
                prometheus.onExit().join();
            }
        }
    }
}
