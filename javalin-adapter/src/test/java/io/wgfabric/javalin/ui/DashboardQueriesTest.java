package io.wgfabric.javalin.ui;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.ControlException;
import io.wgfabric.agent.NodeClientFactory;
import io.wgfabric.agent.NodeStore;
import io.wgfabric.api.Operator.AccessLevel;
import io.wgfabric.core.codec.Json;
import io.wgfabric.manager.server.TestCluster;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Has Debian's Prometheus scrape three real managers, with the shipped configuration and alerts: every query of the
 * Grafana dashboard has data, and every alert finds its metrics. Needs the package {@code prometheus}.
 */
@Timeout(360)
@Tag("interop")
class DashboardQueriesTest {
    private static final Path DEPLOY = Path.of("..", "deploy");
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    /** A metric that an alert selects, with its labels. */
    private static final Pattern SELECTOR = Pattern.compile("\\b(?:up|(?:fabric|jvm)_[a-z_]+)\\b(?:\\{[^}]*})?");

    private final HttpClient http = HttpClient.newHttpClient();

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path root;

    private int port;

    /** Writes the shipped configuration with other addresses, files and intervals. */
    private Path configuration(Fixture fixture) throws IOException {
        JsonNode viewer = Json.mapper().readTree(Files.readAllBytes(fixture.operator(AccessLevel.VIEWER)));
        Path credential = Files.writeString(
                root.resolve("credential"), viewer.path("credential").asString());
        String targets = fixture.managers.stream()
                .map(manager -> "'127.0.0.1:" + manager.settings().port() + "'")
                .collect(Collectors.joining(", "));
        String shipped = Files.readString(DEPLOY.resolve("prometheus/prometheus.yaml"));
        String adapted = "global: {scrape_interval: 2s, evaluation_interval: 1s}\n"
                + shipped.replaceFirst("targets: \\[.*]", "targets: [" + targets + "]")
                        .replace("/etc/prometheus/fabric.credential", credential.toString());
        assertTrue(adapted.contains(targets) && adapted.contains(credential.toString()), adapted);
        Files.copy(DEPLOY.resolve("prometheus/alerts.yaml"), root.resolve("alerts.yaml"));
        return Files.writeString(root.resolve("prometheus.yaml"), adapted);
    }

    private Process prometheus(Path configuration) throws IOException {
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

    private JsonNode ask(String path) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/api/v1/" + path))
                .timeout(Duration.ofSeconds(10))
                .build();
        String answer = http.send(request, BodyHandlers.ofString()).body();
        JsonNode json = Json.mapper().readTree(answer);
        assertEquals("success", json.path("status").asString(""), path + ": " + answer);
        return json.path("data");
    }

    /** Returns whether a panel would show anything: a series with a value that is a number. */
    private boolean hasData(String query) throws IOException, InterruptedException {
        JsonNode found = ask("query?query=" + URLEncoder.encode(query, StandardCharsets.UTF_8));
        return found.path("result")
                .valueStream()
                .anyMatch(
                        series -> !series.path("value").path(1).asString("NaN").equals("NaN"));
    }

    /** Returns the queries that Grafana sends, with the variables filled in. */
    private static Set<String> shown() throws IOException {
        Set<String> queries = new TreeSet<>();
        JsonNode dashboard = Json.mapper().readTree(Files.readAllBytes(DEPLOY.resolve("grafana/fabric.json")));
        for (JsonNode panel : dashboard.path("panels")) {
            for (JsonNode target : panel.path("targets")) {
                queries.add(target.path("expr")
                        .asString("")
                        .replace("$job", "fabric")
                        .replace("$__rate_interval", "10s"));
            }
        }
        assertTrue(queries.size() > 20 && queries.stream().noneMatch(query -> query.contains("$")), queries.toString());
        return queries;
    }

    private static Set<String> selected() throws IOException {
        return SELECTOR.matcher(Files.readString(DEPLOY.resolve("prometheus/alerts.yaml"))
                        .replaceAll("(?m)^ *(?:#|summary:|runbook:).*$", ""))
                .results()
                .map(found -> found.group())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Causes two events that are rare in normal use: a join, and a refused join. */
    private static void provoke(Fixture fixture, String token, int round) throws IOException {
        fixture.nodes.join("web-" + round, token);
        try {
            fixture.nodes.join("nobody-" + round, token.substring(0, token.length() - 4) + "AAAA");
        } catch (ControlException e) {
            assertTrue(e.isRejection(), e.getMessage());
        }
    }

    private String stateOf(String alert) throws IOException, InterruptedException {
        return ask("rules")
                .path("groups")
                .path(0)
                .path("rules")
                .valueStream()
                .filter(rule -> rule.path("name").asString("").equals(alert))
                .findFirst()
                .orElseThrow()
                .path("state")
                .asString("");
    }

    /** Waits until each query has had data, while nodes join and one listens, as agents do. */
    private void requireData(Fixture fixture, Set<String> queries) throws IOException, InterruptedException {
        String token = fixture.token(1000);
        fixture.nodes.join("listener", token);
        NodeStore listener = new NodeStore(root.resolve("managers/nodes/listener"));
        try (InputStream changes = NodeClientFactory.of(listener).openStream("/v1/watch")) {
            assertTrue(changes.read() >= 0);
            Set<String> without = new TreeSet<>(queries);
            int round = 0;
            long end = System.nanoTime() + PATIENCE.toNanos();
            while (!without.isEmpty() && System.nanoTime() < end) {
                provoke(fixture, token, round++);
                for (String query : List.copyOf(without)) {
                    if (hasData(query)) {
                        without.remove(query);
                    }
                }
            }
            assertEquals(Set.of(), without, "no data after " + round + " joins");
        }
    }

    private void requireAlertsInOrder(Fixture fixture) throws IOException, InterruptedException {
        List<String> ill = ask("rules")
                .path("groups")
                .path(0)
                .path("rules")
                .valueStream()
                .filter(rule -> !rule.path("health").asString("").equals("ok"))
                .map(JsonNode::toString)
                .toList();
        assertEquals(List.of(), ill);
        // A manager on a busy machine may have missed a scrape.
        await().atMost(PATIENCE).until(() -> stateOf("FabricManagerDown").equals("inactive"));
        fixture.managers.get(2).close();
        await("the loss of a manager is noticed")
                .atMost(PATIENCE)
                .until(() -> stateOf("FabricManagerDown").equals("pending"));
    }

    @Test
    void everyPanelHasDataAndEveryAlertFindsWhatItLooksAt() throws Exception {
        try (Fixture fixture = new Fixture(root.resolve("managers"), 3)) {
            Process prometheus = prometheus(configuration(fixture));
            try {
                await().atMost(PATIENCE)
                        .ignoreExceptions()
                        .until(() -> hasData("sum(up{job=\"fabric\"}) == " + fixture.managers.size()));
                Set<String> queries = new TreeSet<>(shown());
                queries.addAll(selected());
                requireData(fixture, queries);
                requireAlertsInOrder(fixture);
            } finally {
                prometheus.destroy();
                prometheus.onExit().join();
            }
        }
    }
}
