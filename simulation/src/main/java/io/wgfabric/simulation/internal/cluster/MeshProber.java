package io.wgfabric.simulation.internal.cluster;

import io.wgfabric.api.net.Address;
import io.wgfabric.simulation.MeshReachability;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.ParallelTaskRunner;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Pings every node from every other node. */
public final class MeshProber {
    /**
     * The nodes form a ring, and each round covers this many more neighbors on both sides. A node that connected to all
     * others at once would need far more than its share of the host's CPUs.
     */
    private static final int NEIGHBORS_PER_ROUND = 8;

    private MeshProber() {}

    /**
     * Waits until every node can ping every other node. Uses IPv4 and IPv6, and retries failed pings until the timeout.
     */
    public static MeshReachability await(List<NodeDriver> nodes, Duration timeout) {
        long start = System.nanoTime();
        Map<String, List<Address>> addresses = new LinkedHashMap<>();
        Await.poll(timeout, () -> {
            ParallelTaskRunner.map(nodes, NodeDriver::overlayAddresses)
                    .forEach((node, nodeAddresses) -> addresses.put(node.name(), nodeAddresses));
            return addresses.values().stream().noneMatch(MeshProber::lacksAddressFamily);
        });
        Map<NodeDriver, Set<Address>> pending = new HashMap<>();
        for (int distance = 0; distance <= nodes.size() / 2; distance += NEIGHBORS_PER_ROUND) {
            int nearest = distance;
            ParallelTaskRunner.map(
                            nodes,
                            node -> ping(
                                    node, neighbors(List.copyOf(addresses.values()), nodes.indexOf(node), nearest)))
                    .forEach((node, failed) -> pending.computeIfAbsent(node, any -> new TreeSet<>())
                            .addAll(failed));
        }
        Await.poll(timeout.minus(Durations.since(start)), () -> {
            pending.putAll(ParallelTaskRunner.map(
                    pending.keySet(), node -> ping(node, pending.getOrDefault(node, Set.of()))));
            pending.values().removeIf(Set::isEmpty);
            return pending.isEmpty();
        });
        Map<String, Set<Address>> unreachable = new HashMap<>();
        addresses.forEach((node, nodeAddresses) -> {
            if (lacksAddressFamily(nodeAddresses)) {
                unreachable.put(node, Set.of());
            }
        });
        pending.forEach((node, targets) -> unreachable.put(node.name(), targets));
        return new MeshReachability(addresses, Durations.since(start), unreachable);
    }

    /** Returns the addresses that the node at an index of the ring pings in the round that starts at a distance. */
    private static Set<Address> neighbors(List<List<Address>> ring, int index, int nearest) {
        return IntStream.range(nearest, Math.min(nearest + NEIGHBORS_PER_ROUND, ring.size() / 2 + 1))
                .flatMap(distance -> IntStream.of(index + distance, index - distance))
                .mapToObj(other -> ring.get(Math.floorMod(other, ring.size())))
                .flatMap(List::stream)
                .collect(Collectors.toSet());
    }

    /**
     * Pings again while more targets reply, and returns the rest. The first ping to a peer sets up its connection, so
     * this keeps the next node from adding to the load of a slow host.
     */
    private static Set<Address> ping(NodeDriver node, Set<Address> targets) {
        Set<Address> failed = targets.isEmpty() ? targets : node.unreachable(targets);
        return failed.size() == targets.size() ? failed : ping(node, failed);
    }

    /** Returns whether a node lacks an IPv4 or an IPv6 address. */
    public static boolean lacksAddressFamily(List<Address> nodeAddresses) {
        return nodeAddresses.stream().noneMatch(Address::isV4)
                || nodeAddresses.stream().allMatch(Address::isV4);
    }
}
