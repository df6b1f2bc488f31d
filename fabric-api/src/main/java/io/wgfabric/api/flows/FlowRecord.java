package io.wgfabric.api.flows;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The connections from one source to one port of one destination in a period, as the flow logs recorded them.
 * Immutable.
 *
 * @param firstSeen the start of the first window with such traffic; a window lasts about 10 seconds
 * @param lastSeen the end of the last such window
 * @param source the end that opened the connections
 * @param destination the other end
 * @param port the protocol and destination port, such as {@code tcp/5432} or {@code icmp}
 * @param allowed whether the reporters let the connections pass
 * @param rule the name of the first rule that allowed them, or its position such as {@code #2} if it had no name;
 *     absent if they were denied, no policy was set, or no rule is known to match
 * @param connections the highest count of any reporter; 0 if only older connections carried traffic
 * @param reporters the nodes that reported the connections, ordered by name
 */
public record FlowRecord(
        Instant firstSeen,
        Instant lastSeen,
        Party source,
        Party destination,
        PortRange port,
        boolean allowed,
        @Nullable String rule,
        long connections,
        List<Reporter> reporters) {
    public FlowRecord {
        reporters = List.copyOf(reporters);
    }

    /**
     * One end of a connection, as it was at that time. A host in a routed subnet or on the internet has only an
     * address.
     *
     * @param address the address in the packets
     * @param node the ID of the node or device that had the address
     * @param name the node's name
     * @param role the node's role
     * @param owner the name of the user who owned the node
     * @param groups the owner's groups, sorted
     * @param tags the node's tags, sorted
     * @param unverified whether the manager no longer had the state of that time. The fields are then the latest
     *     known ones. If the cluster has forgotten the node, the ID and name are the reporter's claim
     */
    public record Party(
            Address address,
            @Nullable NodeId node,
            @Nullable NodeName name,
            @Nullable NodeRole role,
            @Nullable String owner,
            List<String> groups,
            List<String> tags,
            boolean unverified) {
        public Party {
            groups = List.copyOf(groups);
            tags = List.copyOf(tags);
        }

        /** Returns the party for an address that belongs to no node. */
        public static Party of(Address address) {
            return new Party(address, null, null, null, null, List.of(), List.of(), false);
        }

        /** Returns the node's name, or else the address. */
        public String displayName() {
            return name == null ? address.toString() : name.text();
        }
    }

    /**
     * A node that reported connections: one of their ends, or a node that forwarded them.
     *
     * @param node the ID of the reporting node
     * @param name its name at that time
     * @param connections the number of connections that this node counted
     */
    public record Reporter(NodeId node, NodeName name, long connections) {}
}
