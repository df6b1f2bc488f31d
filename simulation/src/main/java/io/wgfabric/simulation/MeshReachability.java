package io.wgfabric.simulation;

import io.wgfabric.api.net.Address;
import io.wgfabric.simulation.internal.cluster.MeshProber;
import io.wgfabric.simulation.internal.machine.Durations;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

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

    public MeshReachability {
        nodes = Collections.unmodifiableMap(new LinkedHashMap<>(nodes));
        unreachable = Map.copyOf(unreachable);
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
        return !MeshProber.lacksAddressFamily(nodes.getOrDefault(from, List.of()))
                && !MeshProber.lacksAddressFamily(targets)
                && targets.stream().noneMatch(failedTargets::contains);
    }

    /** Returns whether each node has its own IPv4 address and its own IPv6 address. It must have no others. */
    public boolean hasUniqueAddresses() {
        return nodes.values().stream()
                        .allMatch(nodeAddresses ->
                                nodeAddresses.size() == 2 && !MeshProber.lacksAddressFamily(nodeAddresses))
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
