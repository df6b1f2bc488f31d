package io.wgfabric.scale.monitoring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/**
 * Monitors 20 nodes with Prometheus. It runs on one of the peers, with the unmodified files from
 * {@code deploy/prometheus}. Requires the Debian packages {@code prometheus}, {@code curl}, {@code jq} and
 * {@code openssl}.
 */
@Tag("monitoring")
final class PrometheusAlertingTest extends NamespaceTestBase {
    private static final int NODES = 20;
    private static final String ADDRESS = "127.0.0.1:9090";

    private final NamespaceTestHost monitor = addPeer("monitor").host();
    private final NodeDriver berlin = addPeer("router-berlin");
    private final NodeDriver paris = addPeer("router-paris");

    PrometheusAlertingTest() {
        super(3, "observed by Prometheus", "result");
    }

    /** Prometheus starts with a CA that is not the cluster's. */
    @BeforeAll
    void startPrometheus() {
        advertiseAndApprove(berlin, "10.3.1.0/24");
        advertiseAndApprove(paris, "10.3.2.0/24");
        IntStream.range(cluster.nodes().size(), NODES).forEach(number -> addPeer("web-" + number));
        Path viewer = monitor.disk().resolve("viewer.json");
        cluster.node("m1").runCli("operator", "create", "prometheus", "--role", "viewer", "--out", viewer);
        monitor.copyEtcEntry("prometheus");
        monitor.sh("""
                cd /etc/prometheus
                cp "$1/prometheus.yaml" "$1/alerts.yaml" .
                jq -r .credential "$2" >fabric.credential
                openssl req -x509 -newkey ed25519 -nodes -subj /CN=other -keyout other.key -out fabric-ca.pem
                """, Path.of("../deploy/prometheus").toAbsolutePath(), viewer);
        monitor.spawn(
                Map.of(),
                cluster.logDirectory().resolve("prometheus.log"),
                List.of(
                        "prometheus",
                        "--config.file=/etc/prometheus/prometheus.yaml",
                        "--storage.tsdb.path=" + monitor.disk().resolve("series"),
                        "--web.listen-address=" + ADDRESS));
        await(
                "Prometheus to start",
                () -> monitor.run("curl", "-f", "--noproxy", "*", ADDRESS + "/-/ready")
                        .ok());
    }

    private JsonNode get(String resource, String query) {
        String body = monitor.sh(
                "curl -fsSG --noproxy '*' $1/api/v1/$2 --data-urlencode \"query=$3\"", ADDRESS, resource, query);
        return Json.mapper().readTree(body).path("data");
    }

    private void awaitQuery(String query) {
        await(query, () -> !get("query", query).path("result").isEmpty());
    }

    /** Returns the pending and firing alerts that name a node. */
    private List<JsonNode> nodeAlerts() {
        return get("alerts", "")
                .path("alerts")
                .valueStream()
                .filter(alert -> alert.path("labels").has("node"))
                .toList();
    }

    private JsonNode awaitFiring(String name) {
        return Await.value(
                name + " to fire",
                () -> nodeAlerts().stream()
                        .filter(alert ->
                                alert.at("/labels/alertname").asString().equals(name))
                        .filter(alert -> alert.path("state").asString().equals("firing"))
                        .findFirst());
    }

    @Test
    @Order(1)
    void scrapesOnlyWithClusterCa() {
        await(
                "every manager's certificate to be rejected",
                () -> get("targets", "")
                                .path("activeTargets")
                                .valueStream()
                                .filter(target ->
                                        target.path("lastError").asString().contains("signed by unknown authority"))
                                .count()
                        == 3);

        monitor.sh(
                "echo \"$1\" >/etc/prometheus/fabric-ca.pem", cluster.manager().runCli("ca", "export"));

        awaitQuery("sum(up) == 3");
        awaitQuery("sum(node:fabric_node_up:max) == " + NODES);
    }

    @Test
    @Order(2)
    void managersAgreeOnChurnAndRotationTime() {
        cluster.remove(addPeer("visitor"));
        cluster.rotateKeys(paris);

        awaitQuery("count(fabric_node_joins_total{role='peer'} == "
                + (cluster.peers().size() + 1) + ") == 3");
        awaitQuery("count(fabric_node_departures_total{role='peer',reason='removed'} == 1) == 3");
        awaitQuery("count(fabric_key_rotation_seconds_count{outcome='completed'} == 1) == 3");
        String duration = "fabric_key_rotation_seconds_sum{outcome='completed'}";
        awaitQuery("min(%1$s) == max(%1$s) > 0".formatted(duration));
        table.addRow(
                "key rotation, in seconds",
                get("query", duration).at("/result/0/value/1").asString());
    }

    @Test
    @Order(3)
    void alertNamesTheOneDeadSubnetRouter() {
        Address printer = addHostBehind(berlin, "10.3.1.9");
        monitor.awaitPing(printer);
        await("all nodes to be healthy", () -> nodeAlerts().isEmpty());

        long startNanos = System.nanoTime();
        berlin.host().powerOff();
        JsonNode alert = awaitFiring("FabricInfrastructureNodeDown");

        String summary = alert.at("/annotations/summary").asString();
        table.addRow(summary, Durations.since(startNanos));
        assertFalse(monitor.reaches(printer));
        assertEquals("Node router-berlin (subnet-router) is down", summary);
        assertEquals("router-berlin", alert.at("/labels/node").asString());
        assertTrue(alert.at("/annotations/runbook_url").asString().endsWith("/monitoring.md#node-down"));
        assertEquals(List.of(alert), nodeAlerts());

        berlin.restart();
        Await.until("the alert to resolve", () -> nodeAlerts().isEmpty());
    }
}
