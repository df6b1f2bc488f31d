package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.protocol.internal.wire.ProbeMessages;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.cluster.RestClient;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;

/** Verifies that the CLI and every manager tell the truth about idle, direct, relayed and broken tunnels. */
@Tag("connections")
final class ConnectionStatusTest extends NamespaceTestBase {
    private static final String BLOCK_UDP = """
            table inet lab-no-udp {
                chain out { type filter hook postrouting priority filter; oifname "eth0" meta l4proto udp drop; }
                chain in { type filter hook prerouting priority filter; iifname "eth0" meta l4proto udp drop; }
            }
            """;

    private final NodeDriver a = addPeer("a");
    private final NodeDriver b = addPeer("b");
    private final NodeDriver hotel;

    ConnectionStatusTest() {
        super(2);
        NamespaceTestHost host = addHost("hotel");
        host.nft(BLOCK_UDP);
        hotel = cluster.addPeer(host);
        await("the TLS relays", () -> hotel.relayTransports().equals(Set.of("tls")));
    }

    private static JsonNode entry(JsonNode list, NodeDriver peer) {
        return list.valueStream()
                .filter(item -> item.path("name").asString().equals(peer.name()))
                .findFirst()
                .orElseGet(JsonNodeFactory.instance::objectNode);
    }

    private static String localPath(NodeDriver node, NodeDriver peer) {
        return entry(node.runCliJson("peer", "status").path("peers"), peer)
                .path("path")
                .asString();
    }

    private JsonNode call(NodeDriver manager, String method, String path, @Nullable Object body) {
        return Await.value(manager + " to answer " + path, () -> {
            RestClient.Response response = cluster.restClient().send(manager, method, path, "-", body);
            return response.status() == 200 ? Optional.of(RestClient.parseJson(response.body())) : Optional.empty();
        });
    }

    private void awaitReported(NodeDriver node, NodeDriver peer, String path) {
        for (NodeDriver manager : cluster.managers()) {
            await(manager + " to show " + node + " to " + peer + " as " + path, () -> {
                JsonNode pairs = call(manager, "GET", "/v1/nodes/" + node.name() + "/tunnels", null);
                return entry(pairs.path("items"), peer)
                        .path("path")
                        .asString("idle")
                        .equals(path);
            });
        }
    }

    private void awaitStatus(NodeDriver node, String status, String cause) {
        for (NodeDriver manager : cluster.managers()) {
            await(manager + " to show " + node + " as " + status, () -> {
                JsonNode info = call(manager, "GET", "/v1/nodes/" + node.name(), null);
                return info.path("status").asString().equals(status)
                        && info.path("cause").asString().startsWith(cause);
            });
        }
    }

    private static String doctor(NodeDriver host, String... nodes) {
        return host.machine()
                .runProgram(ExternalCommandRunner.args("doctor", List.of(nodes)))
                .out()
                .replaceAll("\\s+", " ");
    }

    private static void assertContains(String output, String... parts) {
        Stream.of(parts).forEach(part -> assertTrue(output.contains(part), () -> "no '" + part + "' in: " + output));
    }

    @Test
    @Order(1)
    void statusLeavesIdlePairsAlone() {
        assertEquals("idle", localPath(a, b));
        assertContains(a.run("wg", "show", NodeDriver.INTERFACE, "transfer").out(), b.publicKey() + "\t0\t0");
        awaitReported(a, b, "idle");
    }

    @Test
    @Order(2)
    void doctorWakesIdlePairWhichGoesIdleAgain() {
        assertContains(
                doctor(cluster.manager(), "a", "b"),
                "a reaches b directly tunnel",
                "b reaches a directly No problems found.");
        awaitReported(a, b, "direct");
        for (NodeDriver manager : cluster.managers()) {
            JsonNode probe = call(manager, "POST", "/v1/nodes/a/probe", new ProbeMessages.ProbeRequest("b"));
            assertTrue(probe.path("reachable").asBoolean(), manager + ": " + probe);
        }
        assertEquals("direct", localPath(a, b));

        awaitReported(a, b, "idle");
        assertEquals("idle", localPath(a, b));
    }

    @Test
    @Order(3)
    void blockedUdpShowsAsRelayedOverTls() {
        JsonNode peer = entry(hotel.runCliJson("peer", "status", "--probe").path("peers"), a);
        assertEquals("relayed", peer.path("path").asString());
        assertEquals("tls", peer.path("transport").asString());
        assertTrue(cluster.node(peer.path("via").asString()).isManager());
        assertContains(
                doctor(cluster.manager(), "hotel", "a"), "hotel reaches a through the relay", "over TLS", "over UDP");
        awaitReported(hotel, a, "relayed");
        assertContains(doctor(hotel), "relay warn UDP is blocked to 2 of 2 relays", "tunnel ok");
        assertContains(doctor(a), "relay ok", "tunnel ok");
    }

    @Test
    @Order(4)
    void doctorFailsIfTunnelDropsPackets() {
        b.host().nft("""
                table inet lab-drop {
                    chain in { type filter hook prerouting priority filter; iifname "wgf0" drop; }
                }
                """);
        assertContains(doctor(cluster.manager(), "a", "b"), "tunnel FAILED a ", "tunnel FAILED b ");
        b.runChecked("nft", "delete", "table", "inet", "lab-drop");
    }

    @Test
    @Order(5)
    void deadNodeIsUnreachableInsteadOfRelayed() {
        assertTrue(a.reaches(hotel.v4()));
        hotel.host().powerOff();
        await(
                "the path to fail",
                () -> !a.reaches(hotel.v4()) && localPath(a, hotel).equals("unreachable"));
        awaitReported(a, hotel, "unreachable");
        awaitStatus(hotel, "offline", "no heartbeat");
        awaitStatus(a, "online", "");
    }

    @Test
    @Order(6)
    void nodeWithFailingBackendIsOfflineUntilItRecovers() {
        b.pause();
        b.host().sh("ip link delete $1 && ip link add $1 type bridge", NodeDriver.INTERFACE);
        b.unpause();
        awaitStatus(b, "offline", "cannot pass traffic");
        assertContains(doctor(b), "node FAILED b is offline (cannot pass traffic");
        assertContains(doctor(cluster.manager(), "a", "b"), "b is offline (cannot pass traffic", "a is online");

        b.runChecked("ip", "link", "delete", NodeDriver.INTERFACE);
        awaitStatus(b, "online", "");
        await("the tunnel to recover", () -> a.reaches(b.v4()));
    }
}
