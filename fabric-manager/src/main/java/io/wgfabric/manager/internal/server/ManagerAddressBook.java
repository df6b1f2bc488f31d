package io.wgfabric.manager.internal.server;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.RemovedNode;
import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.manager.internal.storage.DataDirectory.ManagerAddresses;
import io.wgfabric.manager.internal.storage.HostPort;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tracks the addresses of the other managers. They come from the replicated state. Until all managers are connected,
 * persisted and operator-supplied addresses are used too, because the state may predate an address change. Thread-safe.
 */
public final class ManagerAddressBook {
    private final NodeId self;
    private final Map<String, String> names = new ConcurrentHashMap<>();
    private volatile ManagerAddresses known;
    private volatile boolean sharedChannel;

    public ManagerAddressBook(NodeId self) {
        this(self, ManagerAddresses.NONE);
    }

    ManagerAddressBook(NodeId self, ManagerAddresses known) {
        this.self = self;
        this.known = known;
    }

    /** Records the managers' names from a netmap. The replicated state may have none before there is a quorum. */
    void addNames(Netmap netmap) {
        netmap.members().stream()
                .filter(member -> member.role() == NodeRole.MGMT)
                .forEach(member -> names.put(member.id().text(), member.name().text()));
    }

    synchronized void update(FabricStateView view, RaftMemberStatus log) {
        if (view.managers().isEmpty()) {
            return;
        }
        // A removed manager is needed until it has lost its vote.
        Stream<Node> removedVoters = log.voters().stream()
                .filter(NodeId::isValid)
                .flatMap(voter -> view.removedNode(new NodeId(voter)).stream())
                .map(RemovedNode::node);
        List<Node> managers =
                Stream.concat(view.managers().stream(), removedVoters).toList();
        managers.forEach(node -> names.put(node.id().text(), node.name().text()));
        ManagerAddresses fromState = ManagerAddresses.of(managers, self);
        boolean allConnected = log.leader() != null && log.connected().containsAll(log.voters());
        known = allConnected ? fromState : fromState.merge(known);
    }

    /** Sets whether managers replicate through an application's channel instead of their replication addresses. */
    void setSharedChannel(boolean shared) {
        sharedChannel = shared;
    }

    ManagerAddresses knownAddresses() {
        return known;
    }

    List<InetSocketAddress> replicationAddresses() {
        return known.replication().stream()
                .map(address -> HostPort.parse(address, ServerSettings.DEFAULT_REPLICATION_PORT))
                .map(address -> InetSocketAddress.createUnresolved(address.host(), address.port()))
                .toList();
    }

    /**
     * Returns a one-line message about the disconnected managers. It names them, the addresses being tried, and what to
     * do.
     */
    String describeMissing(RaftMemberStatus log) {
        String missing = log.voters().stream()
                .filter(id -> !log.connected().contains(id))
                .map(id -> names.getOrDefault(id, id))
                .sorted()
                .collect(Collectors.joining(", "));
        if (log.reachesMajority()) {
            return missing.isEmpty()
                    ? "waiting for a majority of the managers to respond"
                    : "waiting for a leader: a majority of the managers is connected, but not " + missing
                            + "; if it is running, check the network between the managers";
        }
        String managers = missing.isEmpty() ? "the other managers" : missing;
        String waiting = "waiting for a majority of the managers: trying to reach " + managers;
        if (sharedChannel) {
            return waiting + " through the application's JChannel; start them, and check that all managers' channels"
                    + " are connected to the same JGroups cluster";
        }
        String addresses = String.join(", ", new TreeSet<>(known.replication()));
        return waiting + (addresses.isEmpty() ? "" : " at " + addresses)
                + "; start them, or pass their new addresses with 'fabric server run --manager HOST'";
    }
}
