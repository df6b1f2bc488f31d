package io.wgfabric.scale.userspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.flows.FlowRecord;
import io.wgfabric.api.flows.FlowResult;
import io.wgfabric.scale.policy.FlowDriver.Flow;
import io.wgfabric.scale.policy.RecordedFlows;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests what the flow logs hold after long-lived connections, a port scan, and the end of a node. */
@Tag("monitoring")
final class FlowRecordingTest extends ThreePeerTestBase {
    private static final int SCANNED_PORTS = 5_000;

    private final NodeDriver scanner = addPeer("scanner");
    private final RecordedFlows recorded = new RecordedFlows(cluster);

    /** Returns the number of connections that each node has reported. */
    private Map<String, Long> counts(NodeDriver from, NodeDriver to, String port) {
        FlowResult result = recorded.query("&from=%s&to=%s&port=%s".formatted(from, to, port));
        assertFalse(result.truncated());
        return result.records().stream()
                .flatMap(found -> found.reporters().stream())
                .collect(Collectors.toMap(node -> node.name().text(), FlowRecord.Reporter::connections, Long::sum));
    }

    private void awaitBothEnds(long connections, NodeDriver from, NodeDriver to, String port) {
        Map<String, Long> expected = Map.of(from.name(), connections, to.name(), connections);
        Await.poll(TIMEOUT, () -> expected.equals(counts(from, to, port)));
        assertEquals(expected, counts(from, to, port), from + " to " + to + " " + port);
    }

    @Order(1)
    @Test
    void countsNewConnectionsAndListsOlderOnesThatCarryTraffic() {
        awaitConnected(pairs);
        List<Flow> all = new ArrayList<>(openAll(5432));
        assertExchange(all);
        change("mesh", "set", "--flow-logs", "on");
        all.addAll(openAll(80));
        assertExchange(all);
        Map.of("tcp/5432", 0, "udp/5432", 0, "tcp/80", 2, "udp/80", 4)
                .forEach((port, connections) ->
                        peers.forEach(from -> others(from).forEach(to -> awaitBothEnds(connections, from, to, port))));
        assertEquals(0, recorded.query("").dropped());
    }

    @Order(2)
    @Test
    void portScanFillsOnlyItsOwnShare() {
        for (NodeDriver target : List.of(agent, app1)) {
            awaitReachable(scanner, target.v4());
            scanner.runChecked(
                    "bash",
                    "-c",
                    "for port in $(seq 10000 $1); do </dev/tcp/$0/$port; done 2>&-; true",
                    target.v4().toString(),
                    Integer.toString(9_999 + SCANNED_PORTS));
            assertEquals("refused", request(app2, "tcp", target.v4(), 22));
            flows.request(List.of(flows.open(scanner.host(), scanner.v4(), target.host(), target.v4(), "tcp/443")));
            flows.closeFlows();
            awaitBothEnds(1, app2, target, "tcp/22");
            await(
                    "the scanner's successful connection",
                    () -> counts(scanner, target, "tcp/443").containsKey(target.name()));
            await("every probe to be listed or counted", () -> listed(target) + dropped(target) == SCANNED_PORTS + 1);
            assertTrue(dropped(target) > 0);
            table.addRow("scan of " + target, listed(target) + " listed, " + dropped(target) + " only counted");
        }
    }

    private long listed(NodeDriver target) {
        return Stream.concat(
                        Stream.of("tcp/443"),
                        IntStream.range(10, 10 + SCANNED_PORTS / 1_000)
                                .mapToObj(thousand -> "tcp/%1$d000-%1$d999".formatted(thousand)))
                .mapToLong(ports -> counts(scanner, target, ports).getOrDefault(target.name(), 0L))
                .sum();
    }

    private long dropped(NodeDriver target) {
        return recorded.query("&port=icmp").drops().stream()
                .filter(drop -> drop.reporter().text().equals(target.name())
                        && scanner.name().equals(drop.source()))
                .mapToLong(FlowResult.Drop::connections)
                .sum();
    }

    @Order(3)
    @Test
    void reportsAttemptsThatNeverLeaveTheNode() {
        setPolicy("{from: ['role:peer'], to: ['node:m1'], ports: [tcp/23]}");
        for (NodeDriver from : List.of(agent, app1)) {
            assertEquals("unroutable", request(from, "tcp", app2.v4(), 23));
            await(
                    "the attempt to reach a hidden node",
                    () -> counts(from, app2, "tcp/23&allowed=false").equals(Map.of(from.name(), 1L)));
        }
    }

    @Order(4)
    @Test
    void reportsTheLastWindowBeforeItStopsOrLeaves() {
        NodeDriver manager = cluster.manager();
        List<NodeDriver> nodes = List.of(agent, app1, scanner);
        flows.closeAll();
        for (NodeDriver node : nodes) {
            awaitReachable(node, manager.v4());
            assertEquals("refused", request(node, "tcp", manager.v4(), 23));
            if (node == agent) {
                node.runCli("peer", "leave", "--yes");
            } else {
                node.host().process().destroy();
            }
        }
        nodes.forEach(node -> awaitBothEnds(1, node, manager, "tcp/23"));
    }
}
