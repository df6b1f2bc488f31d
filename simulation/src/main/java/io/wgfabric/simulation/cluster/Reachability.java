package io.wgfabric.simulation.cluster;

import io.wgfabric.api.Address;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.machine.Parallel;
import io.wgfabric.simulation.machine.Times;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The result of a test by real packets: which nodes reach which over the overlay.
 *
 * @param nodes the nodes that were asked, with the addresses on their interfaces
 * @param took the time until all answered, or until the test gave up
 * @param silent for each node the addresses that do not answer it; a node that lacks an address of a family has an
 *     empty set, since it reaches nobody there; the map is empty if all answer
 */
public record Reachability(Map<String, List<Address>> nodes, Duration took, Map<String, Set<Address>> silent) {

    public Reachability {
        nodes = Collections.unmodifiableMap(new LinkedHashMap<>(nodes));
        silent = Map.copyOf(silent);
    }

    /** Asks every directed pair over IPv4 and IPv6, and the silent ones again until the limit. */
    static Reachability await(List<FabricNode> nodes, Duration limit) {
        long start = System.nanoTime();
        Map<String, List<Address>> addresses = new LinkedHashMap<>();
        Await.holds(limit, () -> {
            Parallel.map(nodes, FabricNode::overlay).forEach((node, own) -> addresses.put(node.name(), own));
            return addresses.values().stream().noneMatch(Reachability::lacksAFamily);
        });
        Set<Address> all = addresses.values().stream().flatMap(List::stream).collect(Collectors.toSet());
        Map<FabricNode, Set<Address>> unheard = new HashMap<>();
        nodes.forEach(node -> unheard.put(node, all));
        Await.holds(limit.minus(Times.since(start)), () -> {
            unheard.putAll(Parallel.map(unheard.keySet(), node -> node.unreachable(unheard.getOrDefault(node, all))));
            unheard.values().removeIf(Set::isEmpty);
            return unheard.isEmpty();
        });
        Map<String, Set<Address>> silent = new HashMap<>();
        addresses.forEach((node, own) -> {
            if (lacksAFamily(own)) {
                silent.put(node, Set.of());
            }
        });
        unheard.forEach((node, targets) -> silent.put(node.name(), targets));
        return new Reachability(addresses, Times.since(start), silent);
    }

    private static boolean lacksAFamily(List<Address> own) {
        return own.stream().noneMatch(Address::isV4) || own.stream().allMatch(Address::isV4);
    }

    /** Returns how many directed pairs were asked. */
    public int pairs() {
        return nodes.size() * (nodes.size() - 1);
    }

    public boolean isComplete() {
        return silent.isEmpty();
    }

    /**
     * Returns whether one node has answers from the other over IPv4 and IPv6; false if one of them lacks an address.
     */
    public boolean reaches(String from, String to) {
        List<Address> targets = nodes.getOrDefault(to, List.of());
        Set<Address> unheard = silent.getOrDefault(from, Set.of());
        return !lacksAFamily(nodes.getOrDefault(from, List.of()))
                && !lacksAFamily(targets)
                && targets.stream().noneMatch(unheard::contains);
    }

    /** Returns whether each node has one address of each family, which is nobody else's. */
    public boolean hasUniqueAddresses() {
        return nodes.values().stream().allMatch(own -> own.size() == 2 && !lacksAFamily(own))
                && nodes.values().stream().flatMap(List::stream).distinct().count() == 2L * nodes.size();
    }

    /**
     * Returns this result if all pairs answer.
     *
     * @throws LabException that names the silent ones
     */
    public Reachability require() {
        if (!isComplete()) {
            throw new LabException(toString());
        }
        return this;
    }

    @Override
    public String toString() {
        return pairs() + " directed pairs, IPv4 and IPv6, in " + Times.text(took)
                + (isComplete() ? "" : "; without answers: " + silent);
    }
}
