package io.wgfabric.scale.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Verifies with real connections that the access policy is enforced. The hosts are a manager, a web server, a database,
 * a laptop and a printer behind the database host. Each result is compared with a hand-written expectation and with the
 * policy explain API.
 */
@Tag("policy")
final class AccessPolicyEnforcementTest extends NamespaceTestBase {
    private static final String POLICY = """
            groups:
              printers: [10.3.1.0/24, "fd00:3::/64"]
            rules:
              - {from: ["tag:web"], to: ["tag:db"], ports: [tcp/5432, icmp]}
              - {from: ["node:laptop"], to: ["tag:web"], ports: [tcp/80, tcp/443]}
              - {from: ["node:laptop"], to: [printers], ports: [tcp/631]}
              - {from: ["role:manager"], to: ["*"], ports: [tcp/22]}
              - {from: ["node:laptop"], to: [internet], ports: [tcp/80]}
            tests:
              - {from: "node:laptop", to: "tag:db", deny: [tcp, udp]}
            """;

    /** The probed connections that the policy allows, as {@code "source destination port"}. */
    private static final Set<String> ALLOWED = Set.of(
            "m1 web 22",
            "m1 db 22",
            "m1 laptop 22",
            "web db 5432",
            "laptop web 80",
            "laptop printer 631",
            "laptop internet 80");

    private static final List<Integer> PORTS = List.of(22, 80, 631, 5432);
    private static final String DB_SUBNETS = "10.3.1.0/24,fd00:3::/64";

    private record ConnectionProbe(NodeDriver from, String to, Address address, int port) {
        boolean isAllowed() {
            return ALLOWED.contains(from + " " + to + " " + port);
        }

        boolean connects() {
            return from.host().isConnectionRefused(address, port);
        }
    }

    private final NodeDriver web = addPeer("web");
    private final NodeDriver db = addPeer("db");
    private final NodeDriver laptop = addPeer("laptop");
    private final List<NodeDriver> nodes = List.of(cluster.manager(), web, db, laptop);
    private final List<ConnectionProbe> probes = new ArrayList<>();

    AccessPolicyEnforcementTest() {
        super(2, "path", "event", "probes", "allowed", "wrongly allowed", "wrongly denied");
        nodes.forEach(to -> addProbes(
                to.name(),
                to.overlayAddresses(),
                nodes.stream().filter(from -> from != to).toList()));
        addProbes(
                "printer", addHostBehindDb("printer", "10.3.1.2", "fd00:3::"), List.of(cluster.manager(), web, laptop));
        advertiseAndApprove(db, DB_SUBNETS);
        cluster.runCliJson("node", "approve", "laptop");
        cluster.runCliJson("node", "tag", "web", "+web");
        cluster.runCliJson("node", "tag", "db", "+db");
        Path policy = TestFileUtils.write(network.directory().resolve("policy.yaml"), POLICY);
        cluster.runCliJson("policy", "set", "--no-wait", policy.toString());
        awaitPacketFilters();
    }

    /** Adds a host that is reachable only through the database node, and returns its addresses. */
    private List<Address> addHostBehindDb(String name, String v4, String v6Prefix) {
        network.addBehind(db.host(), name, v4).sh("ip addr add ${1}2/64 dev eth0 nodad", v6Prefix);
        db.host()
                .sh(
                        "set -- $2 $(ip -o route get $1); ip addr add ${1}1/128 dev $4 nodad;"
                                + " ip route add ${1}2 dev $4",
                        v4, v6Prefix);
        return List.of(Address.parse(v4), Address.parse(v6Prefix + "2"));
    }

    private void addProbes(String to, List<Address> addresses, List<NodeDriver> sources) {
        sources.forEach(from -> addresses.forEach(
                address -> PORTS.forEach(port -> probes.add(new ConnectionProbe(from, to, address, port)))));
    }

    private void awaitPacketFilters() {
        await(
                "all nodes to install their packet filter",
                () -> nodes.stream()
                        .allMatch(node -> node.run("nft", "list", "table", "inet", "wgfabric_wgf0")
                                .out()
                                .contains("dport")));
    }

    @Order(1)
    @Test
    void allNodeNamesResolve() {
        for (NodeDriver node : nodes) {
            for (NodeDriver other : nodes) {
                assertTrue(node.host().sh("getent ahostsv4 $1", other).startsWith(other.v4() + " "));
                assertTrue(node.host()
                        .sh("getent ahostsv4 $1.fabric.internal", other)
                        .startsWith(other.v4() + " "));
                assertTrue(node.host().sh("getent hosts $1", other.v4()).contains(other + ".fabric.internal"));
            }
        }
    }

    @Order(2)
    @Test
    void enforcesPolicyInMeshWithExitNode() {
        addProbes("internet", addHostBehindDb("internet", "192.0.2.77", "2001:db8:77::"), List.of(web, laptop));
        advertiseAndApprove(db, DB_SUBNETS + ",0.0.0.0/0,::/0");
        List.of(web, laptop).forEach(node -> node.runCli("peer", "exit-node", db));
        for (ConnectionProbe probe : probes) {
            String explainPath = "/v1/policy/explain?from=%s&to=%s&port=tcp/%d"
                    .formatted(probe.from(), probe.address(), probe.port());
            assertEquals(probe.isAllowed(), policyAllows(explainPath), explainPath);
        }
        assertEnforcedDuringAllEvents("mesh with exit node", false);
    }

    @Order(3)
    @Test
    void enforcesPolicyThroughRelays() {
        network.backbone().nft(BLOCK_DIRECT_PATHS);
        awaitNoDirectPaths();
        assertEnforcedDuringAllEvents("relayed", true);
    }

    @Order(4)
    @Test
    void enforcesPolicyThroughHubs() {
        cluster.runCliJson("mesh", "set", "--topology", "hub");
        assertTrue(receivesNetmapUpdate(nodes));
        network.backbone().nft("flush ruleset");
        awaitNoDirectPaths();
        // A hub does not forward to an exit node.
        probes.removeIf(probe -> probe.to().equals("internet"));
        assertEnforcedDuringAllEvents("hubs", false);
    }

    private void awaitNoDirectPaths() {
        await(
                "all pairs to leave their direct path",
                () -> cluster.peers().stream()
                        .noneMatch(peer -> cluster.peers().stream().anyMatch(peer::isDirect)));
    }

    private void awaitAllowedConnections() {
        await(
                "all allowed connections to succeed",
                () -> probes.stream().filter(ConnectionProbe::isAllowed).allMatch(ConnectionProbe::connects));
    }

    /** @param isRelayed whether the path needs the agents, so that only the denied connections are certain without one */
    private void assertEnforcedDuringAllEvents(String path, boolean isRelayed) {
        awaitAllowedConnections();
        assertEnforcedDuring(path, "steady state", probes, () -> {});
        assertEnforcedDuring(path, "key rotation on db", probes, () -> cluster.rotateKeys(db));
        assertEnforcedDuring(path, "firewall reload on all nodes", probes, () -> {
            nodes.forEach(node -> node.host().nft("flush ruleset"));
            awaitPacketFilters();
        });
        List<ConnectionProbe> withoutAgent = probes.stream()
                .filter(probe -> !isRelayed || !probe.isAllowed())
                .toList();
        assertEnforcedDuring(path, "agent crash on db", withoutAgent, db::kill);
        assertEnforcedDuring(path, "agent restart on db", withoutAgent, () -> {
            db.restart();
            assertTrue(receivesNetmapUpdate(List.of(db)));
            awaitAllowedConnections();
        });
    }

    /**
     * Asserts that the access policy is enforced while {@code event} runs. Repeats the selected probes until the
     * event ends.
     */
    private void assertEnforcedDuring(String path, String eventName, List<ConnectionProbe> selected, Runnable event) {
        ExecutorService executor = Executors.newCachedThreadPool();
        CompletableFuture<Void> eventFuture = CompletableFuture.runAsync(event, executor);
        List<ConnectionProbe> mismatches = new CopyOnWriteArrayList<>();
        int rounds = 0;
        do {
            rounds++;
            selected.stream()
                    .map(probe -> CompletableFuture.runAsync(
                            () -> {
                                if (probe.connects() != probe.isAllowed()) {
                                    mismatches.add(probe);
                                }
                            },
                            executor))
                    .toList()
                    .forEach(CompletableFuture::join);
        } while (!eventFuture.isDone());
        executor.shutdown();
        eventFuture.join();
        long wronglyDenied =
                mismatches.stream().filter(ConnectionProbe::isAllowed).count();
        table.addRow(
                path,
                eventName,
                rounds * selected.size(),
                rounds * selected.stream().filter(ConnectionProbe::isAllowed).count(),
                mismatches.size() - wronglyDenied,
                wronglyDenied);
        assertEquals(List.of(), mismatches, eventName);
    }
}
