package io.wgfabric.scale.dataplane;

import io.wgfabric.simulation.internal.cluster.NodeDriver;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The number of datagrams that each node's kernel dropped because a socket receive buffer was full. This covers the
 * sockets of WireGuard and of the UDP probes. A CPU-starved machine loses packets this way regardless of the WireGuard
 * configuration.
 */
public record SocketBufferDrops(Map<String, Long> byNode) {
    public static SocketBufferDrops of(List<NodeDriver> nodes) {
        Map<String, Long> counts = new TreeMap<>();
        for (NodeDriver node : nodes) {
            String snmp = node.host().runChecked("cat", "/proc/net/snmp").out();
            counts.put(node.name(), receiveErrors(snmp));
        }
        return new SocketBufferDrops(counts);
    }

    /** Returns the UDP RcvbufErrors counter from the contents of {@code /proc/net/snmp}. */
    static long receiveErrors(String snmp) {
        List<List<String>> udpRows = snmp.lines()
                .filter(line -> line.startsWith("Udp: "))
                .map(line -> Arrays.asList(line.split(" ", -1)))
                .toList();
        return Long.parseLong(udpRows.get(1).get(udpRows.get(0).indexOf("RcvbufErrors")));
    }

    long count(NodeDriver node) {
        return byNode.getOrDefault(node.name(), 0L);
    }

    SocketBufferDrops since(SocketBufferDrops earlier) {
        Map<String, Long> counts = new TreeMap<>(byNode);
        earlier.byNode.forEach((node, count) -> counts.merge(node, -count, Long::sum));
        return new SocketBufferDrops(counts);
    }

    @Override
    public String toString() {
        String nodes = byNode.entrySet().stream()
                .filter(entry -> entry.getValue() > 0)
                .map(entry -> entry.getKey() + " " + entry.getValue())
                .collect(Collectors.joining(", "));
        return "socket buffer drops: " + (nodes.isEmpty() ? "none" : nodes);
    }
}
