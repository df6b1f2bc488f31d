package io.wgfabric.simulation.cluster;

import io.wgfabric.api.net.Address;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.Durations;
import io.wgfabric.simulation.machine.ParallelTaskRunner;
import io.wgfabric.simulation.machine.TestClusterException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The result of pinging every node from every other node over the overlay.
 *
 * @param nodes the tested nodes and their overlay addresses
 * @param elapsed the time until all targets replied or the test timed out
 * @param unreachable the addresses that each node cannot reach; empty if all replied. A node without an IPv4 or IPv6
 *     address maps to an empty set, because it can reach nothing in that family.
 */
public record MeshReachability(
        Map<String, List<Address>> nodes, Duration elapsed, Map<String, Set<Address>> unreachable) {

    /**
     * The nodes form a ring, and each round covers this many more neighbors on both sides. A node that connected to all
     * others at once would need far more than its share of the host's CPUs.
     */
    private static final int NEIGHBORS_PER_ROUND = 8;

    public MeshReachability {
        nodes = Collections.unmodifiableMap(new LinkedHashMap<>(nodes));
        unreachable = Map.copyOf(unreachable);
    }

    /**
     * Waits until every node can ping every other node. Uses IPv4 and IPv6, and retries failed pings until the timeout.
     */
    static MeshReachability await(List<FabricNode> nodes, Duration timeout) {
        long start = System.nanoTime();
        Map<String, List<Address>> addresses = new LinkedHashMap<>();
        Await.poll(timeout, () -> {
            ParallelTaskRunner.map(nodes, FabricNode::overlayAddresses)
                    .forEach((node, nodeAddresses) -> addresses.put(node.name(), nodeAddresses));
            return addresses.values().stream().noneMatch(MeshReachability::lacksAddressFamily);
        });
        Map<FabricNode, Set<Address>> pending = new HashMap<>();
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
    private static Set<Address> ping(FabricNode node, Set<Address> targets) {
        Set<Address> failed = targets.isEmpty() ? targets : node.unreachable(targets);
        return failed.size() == targets.size() ? failed : ping(node, failed);
    }

    private static boolean lacksAddressFamily(List<Address> nodeAddresses) {
        return nodeAddresses.stream().noneMatch(Address::isV4)
                || nodeAddresses.stream().allMatch(Address::isV4);
    }

    /** Returns the number of (source, destination) node pairs tested. */
    public int pairs() {
        return nodes.size() * (nodes.size() - 1);
    }

    public boolean isComplete() {
        return unreachable.isEmpty();
    }

    /** Returns whether one node can ping another over both IPv4 and IPv6. */
    public boolean reaches(String from, String to) {
        List<Address> targets = nodes.getOrDefault(to, List.of());
        Set<Address> failedTargets = unreachable.getOrDefault(from, Set.of());
        return !lacksAddressFamily(nodes.getOrDefault(from, List.of()))
                && !lacksAddressFamily(targets)
                && targets.stream().noneMatch(failedTargets::contains);
    }

    /** Returns whether each node has its own IPv4 address and its own IPv6 address. It must have no others. */
    public boolean hasUniqueAddresses() {
        return nodes.values().stream()
                        .allMatch(nodeAddresses -> nodeAddresses.size() == 2 && !lacksAddressFamily(nodeAddresses))
                && nodes.values().stream().flatMap(List::stream).distinct().count() == 2L * nodes.size();
    }

    /** Checks that every node reaches every other node. Returns this result, or throws {@link TestClusterException}. */
    public MeshReachability requireComplete() {
        if (!isComplete()) {
            throw new TestClusterException(toString());
        }
        return this;
    }

    @Override
    public String toString() {
        return pairs() + " directed pairs pinged over IPv4 and IPv6 in " + Durations.format(elapsed)
                + (isComplete() ? "" : "; unreachable: " + unreachable);
    }
}
