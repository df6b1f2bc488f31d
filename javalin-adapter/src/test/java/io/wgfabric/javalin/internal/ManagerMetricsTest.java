package io.wgfabric.javalin.internal;

import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.Revision;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.rest.TestResponse;
import io.wgfabric.manager.internal.rest.TestRestClient;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/**
 * Tests that managers export every metric used by the alerts and the dashboard. Also checks that runbook links resolve.
 */
@Tag("slow")
class ManagerMetricsTest {
    static final Path DEPLOY = Path.of("..", "deploy");
    private static final Pattern METRIC_NAME = Pattern.compile("\\b(?:fabric|jvm|process)_[a-z_]+\\b");
    private static final Pattern RUNBOOK_URL = Pattern.compile("runbook_url: '(.*)'");

    /** Scrapes the manager's metrics. First creates the series of a node, a successful request and a failed one. */
    static String scrape(TestManager manager) throws Exception {
        Heartbeat heartbeat =
                Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", "test").build();
        manager.context.presence().recordHeartbeat(manager.context.self(), heartbeat);
        TestRestClient operator = manager.operatorClient();
        assertStatus(200, operator.send("GET", "/v1/status"));
        assertStatus(404, operator.send("GET", "/v1/nodes/nobody"));
        TestResponse response = operator.send("GET", "/metrics");
        assertStatus(200, response);
        return response.body();
    }

    private static Set<String> metricNames(String text) {
        return findAll(METRIC_NAME, 0, text);
    }

    private static Set<String> findAll(Pattern pattern, int group, String text) {
        Stream<String> matches = pattern.matcher(text).results().map(match -> match.group(group));
        return matches.collect(Collectors.toCollection(TreeSet::new));
    }

    @Test
    void alertsAndDashboardUseOnlyExportedMetrics() throws Exception {
        try (TestManager manager = TestManager.start()) {
            Set<String> exported = metricNames(scrape(manager));
            Set<String> alerts = metricNames(Files.readString(DEPLOY.resolve("prometheus/alerts.yaml")));
            assertTrue(alerts.size() > 10, alerts.toString());
            assertTrue(
                    exported.containsAll(alerts),
                    () -> "alerts use metrics that are not exported: " + difference(alerts, exported));
            Set<String> dashboardMetrics = new TreeSet<>();
            JsonNode dashboard = Json.mapper().readTree(Files.readAllBytes(DEPLOY.resolve("grafana/fabric.json")));
            for (JsonNode panel : dashboard.path("panels")) {
                for (JsonNode target : panel.path("targets")) {
                    dashboardMetrics.addAll(metricNames(target.path("expr").asString("")));
                }
            }
            assertTrue(dashboardMetrics.size() > 15, dashboardMetrics.toString());
            assertTrue(
                    exported.containsAll(dashboardMetrics),
                    () -> "dashboard uses metrics that are not exported: " + difference(dashboardMetrics, exported));
        }
    }

    private static Set<String> difference(Set<String> all, Set<String> excluded) {
        Set<String> remaining = new TreeSet<>(all);
        remaining.removeAll(excluded);
        return remaining;
    }

    @Test
    void requestsAreLabeledByRouteTemplate() throws Exception {
        try (TestManager manager = TestManager.start()) {
            String exported = scrape(manager);
            assertTrue(
                    exported.contains(
                            "fabric_http_requests_seconds_count{method=\"GET\",route=\"/v1/status\",status=\"200\"} 1"),
                    exported);
            assertTrue(exported.contains("route=\"/v1/nodes/{id}\",status=\"404\"} 1"), exported);
            assertFalse(exported.contains("nobody"));
        }
    }

    @Test
    void everyAlertHasRunbookSectionAndTest() throws IOException {
        String alerts = Files.readString(DEPLOY.resolve("prometheus/alerts.yaml"));
        String alertTests = Files.readString(DEPLOY.resolve("prometheus/alerts.test.yaml"));
        Map<String, String> sections = runbookSections();
        List<String> rules = Stream.of(alerts.split("- alert: ", -1)).skip(1).toList();
        assertFalse(rules.isEmpty());
        for (String rule : rules) {
            String name = rule.substring(0, rule.indexOf('\n'));
            Matcher url = RUNBOOK_URL.matcher(rule);
            assertTrue(url.find(), name + " has no runbook_url");
            assertTrue(
                    sections.getOrDefault(url.group(1), "").contains("`" + name + "`"),
                    url.group(1) + " does not explain " + name);
            assertTrue(alertTests.contains("- name: '" + name + "'"), name + " has no test in alerts.test.yaml");
        }
    }

    /** Returns the text of each runbook section by its URL in the repository that the POM names. */
    private static Map<String, String> runbookSections() throws IOException {
        String page = "docs/runbook/monitoring.md";
        String repository =
                Files.readString(Path.of("..", "pom.xml")).replaceFirst("(?s).*<scm.*?<url>(.*?)</url>.*", "$1");
        return Stream.of(Files.readString(Path.of("..", page)).split("\n(?=#+ )", -1))
                .collect(Collectors.toMap(
                        text -> repository + "/blob/main/" + page + "#" + anchor(text.substring(0, text.indexOf('\n'))),
                        text -> text));
    }

    /** Returns the anchor that GitHub generates for a heading. */
    private static String anchor(String heading) {
        return heading.replaceFirst("^#+ ", "")
                .toLowerCase(Locale.ROOT)
                .replaceAll("[^a-z0-9 -]", "")
                .replace(' ', '-');
    }
}
