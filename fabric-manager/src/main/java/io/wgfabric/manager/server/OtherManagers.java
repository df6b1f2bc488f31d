package io.wgfabric.manager.server;

import io.wgfabric.api.FabricView;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Role;
import io.wgfabric.core.log.LogStatus;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.manager.server.DataFolder.Managers;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Knows where the other managers are. The state says it; until all of them are connected, the places in this manager's
 * folder and those from an operator count too, since the state may be from before they moved. Thread-safe.
 */
final class OtherManagers {
    private final NodeId self;
    private final Map<String, String> names = new ConcurrentHashMap<>();
    private volatile Managers known;

    /** @param known the managers that the folder remembers, or that an operator named */
    OtherManagers(NodeId self, Managers known) {
        this.self = self;
        this.known = known;
    }

    /** Takes the names of managers from a configuration, since before there is a majority the state may have none. */
    void name(Netmap netmap) {
        netmap.members().stream()
                .filter(member -> member.role() == Role.MGMT)
                .forEach(member -> names.put(member.id().text(), member.name().text()));
    }

    /** Updates the places from the state. */
    synchronized void update(FabricView view, LogStatus log) {
        Collection<Node> managers = view.managers();
        if (managers.isEmpty()) {
            return;
        }
        managers.forEach(node -> names.put(node.id().text(), node.name().text()));
        Managers stated = Managers.of(managers, self);
        boolean complete = log.leader() != null && log.connected().containsAll(log.voters());
        known = complete ? stated : stated.and(known);
    }

    /** Returns the places that a restart needs. */
    Managers known() {
        return known;
    }

    /** Returns where they replicate; host names are not resolved here. */
    List<InetSocketAddress> addresses() {
        return known.replication().stream()
                .map(place -> HostPort.parse(place, Settings.DEFAULT_REPLICATION_PORT))
                .map(place -> InetSocketAddress.createUnresolved(place.host(), place.port()))
                .toList();
    }

    /** Returns one line for an operator: which managers are missing, where they are tried, and what to do. */
    String missing(LogStatus log) {
        String missing = log.voters().stream()
                .filter(id -> !log.connected().contains(id))
                .map(id -> names.getOrDefault(id, id))
                .sorted()
                .collect(Collectors.joining(", "));
        String wait = "waiting for a majority of the managers";
        if (missing.isEmpty() && !log.voters().isEmpty()) {
            return wait + ", all of which are connected";
        }
        return wait + (missing.isEmpty() ? "" : ": " + missing) + " at "
                + String.join(", ", new TreeSet<>(known.replication()))
                + "; start them, or say where they are now: fabric server run --manager HOST";
    }
}
