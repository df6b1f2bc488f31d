package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Address;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.TestFiles;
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
 * Connections try who reaches what by an access policy: a manager, a web server, a database, a laptop, and a printer
 * behind the database's machine. Each is compared with the rules as written out by hand, and with what managers explain.
 */
@Tag("policy")
final class PolicyTest extends LabTest {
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

    /** Drops WireGuard's packets between peers: all of them are in this network, and no manager is. */
    private static final String APART = """
            table inet lab-apart {
              chain between {
                type filter hook forward priority 0;
                ip saddr 198.51.100.0/24 ip daddr 198.51.100.0/24 udp dport { 51820, 51821 } drop
              }
            }
            """;

    /** All that the policy opens of the ports that are tried. */
    private static final Set<String> OPEN = Set.of(
            "m1 web 22",
            "m1 db 22",
            "m1 laptop 22",
            "web db 5432",
            "laptop web 80",
            "laptop printer 631",
            "laptop internet 80");

    private static final List<Integer> PORTS = List.of(22, 80, 631, 5432);
    private static final String BEHIND = "10.3.1.0/24,fd00:3::/64";

    private record Cell(FabricNode from, String to, Address address, int port) {
        boolean isOpen() {
            return OPEN.contains(from + " " + to + " " + port);
        }

        boolean connects() {
            return from.host().isConnectionRefused(address, port);
        }
    }

    private final FabricNode web = peer("web");
    private final FabricNode db = peer("db");
    private final FabricNode laptop = peer("laptop");
    private final List<FabricNode> nodes = List.of(fabric.manager(), web, db, laptop);
    private final List<Cell> cells = new ArrayList<>();

    PolicyTest() {
        super(2, "way", "while", "tried", "open", "passed but should not", "refused but should pass");
        nodes.forEach(to -> addCells(
                to.name(),
                to.overlayAddresses(),
                nodes.stream().filter(from -> from != to).toList()));
        addCells("printer", behindDb("printer", "10.3.1.2", "fd00:3::"), List.of(fabric.manager(), web, laptop));
        route(db, BEHIND);
        fabric.runCliJson("node", "tag", "web", "+web");
        fabric.runCliJson("node", "tag", "db", "+db");
        fabric.runCliJson(
                "policy",
                "set",
                TestFiles.write(network.directory().resolve("policy.yaml"), POLICY)
                        .toString());
        awaitRules();
    }

    /** Adds a host that only the database's machine reaches; returns its addresses. */
    private List<Address> behindDb(String name, String v4, String net6) {
        network.addBehind(db.host(), name, v4).sh("ip addr add ${1}2/64 dev eth0 nodad", net6);
        db.host().sh("set -- $2 $(ip -o route get $1); ip addr add ${1}1/64 dev $4 nodad", v4, net6);
        return List.of(Address.parse(v4), Address.parse(net6 + "2"));
    }

    private void addCells(String to, List<Address> addresses, List<FabricNode> sources) {
        sources.forEach(from ->
                addresses.forEach(address -> PORTS.forEach(port -> cells.add(new Cell(from, to, address, port)))));
    }

    private void awaitRules() {
        await(
                "the rules are in force",
                () -> nodes.stream()
                        .allMatch(node -> node.run("nft", "list", "table", "inet", "wgfabric_wgf0")
                                .ok()));
    }

    @Order(1)
    @Test
    void eachNodeFindsEachByName() {
        for (FabricNode node : nodes) {
            for (FabricNode other : nodes) {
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
    void inAMeshWithAnExitNode() {
        addCells("internet", behindDb("internet", "192.0.2.77", "2001:db8:77::"), List.of(web, laptop));
        route(db, BEHIND + ",0.0.0.0/0,::/0");
        List.of(web, laptop).forEach(node -> node.runCli("peer", "exit", db));
        for (Cell cell : cells) {
            String question =
                    "/v1/policy/explain?from=%s&to=%s&port=tcp/%d".formatted(cell.from(), cell.address(), cell.port());
            assertEquals(
                    cell.isOpen(),
                    fabric.restClient()
                            .sendWithRetry("GET", question, null)
                            .path("open")
                            .asBoolean(),
                    question);
        }
        throughAllEvents("mesh, exit");
    }

    @Order(3)
    @Test
    void throughRelays() {
        network.backbone().nft(APART);
        awaitNoneDirect();
        throughAllEvents("relayed");
    }

    @Order(4)
    @Test
    void throughHubs() {
        fabric.runCliJson("mesh", "set", "--topology", "hub");
        assertTrue(hearManagers(nodes));
        network.backbone().nft("flush ruleset");
        awaitNoneDirect();
        throughAllEvents("hubs");
    }

    /** Waits until no peer talks straight to another. An exit node is reached directly or not at all. */
    private void awaitNoneDirect() {
        cells.removeIf(cell -> cell.to().equals("internet"));
        await(
                "no pair is direct",
                () -> fabric.peers().stream()
                        .noneMatch(one -> fabric.peers().stream().anyMatch(one::isDirect)));
    }

    private void throughAllEvents(String way) {
        await("what is open answers", () -> cells.stream().filter(Cell::isOpen).allMatch(Cell::connects));
        matrix(way, "nothing else happens", () -> {});
        matrix(way, "the keys of db rotate", () -> fabric.rotateKeys(db));
        matrix(way, "all firewalls are reloaded", () -> {
            nodes.forEach(node -> node.host().nft("flush ruleset"));
            awaitRules();
        });
        matrix(way, "the agent of db is killed", db::kill);
        matrix(way, "it starts again", () -> {
            db.restart();
            assertTrue(hearManagers(List.of(db)));
        });
    }

    /** Tries every cell, again and again while an event is under way. */
    private void matrix(String way, String name, Runnable event) {
        ExecutorService threads = Executors.newCachedThreadPool();
        CompletableFuture<Void> over = CompletableFuture.runAsync(event, threads);
        List<Cell> wrong = new CopyOnWriteArrayList<>();
        int rounds = 0;
        do {
            rounds++;
            cells.stream()
                    .map(cell -> CompletableFuture.runAsync(
                            () -> {
                                if (cell.connects() != cell.isOpen()) {
                                    wrong.add(cell);
                                }
                            },
                            threads))
                    .toList()
                    .forEach(CompletableFuture::join);
        } while (!over.isDone());
        threads.shutdown();
        over.join();
        long refused = wrong.stream().filter(Cell::isOpen).count();
        table.row(
                way,
                name,
                rounds * cells.size(),
                rounds * cells.stream().filter(Cell::isOpen).count(),
                wrong.size() - refused,
                refused);
        assertEquals(List.of(), wrong, name);
    }
}
