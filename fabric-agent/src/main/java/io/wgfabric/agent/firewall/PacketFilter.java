package io.wgfabric.agent.firewall;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.access.FilterRule;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the access policy with nftables by dropping inbound overlay packets that no rule allows. Filtering happens
 * before DNAT, so it also covers ports that a container engine publishes. Replies to outbound flows are accepted. All
 * other packets are checked individually, so removing a rule also cuts established flows. Not thread-safe.
 */
public final class PacketFilter {
    /** The prefix of the nftables table name. The interface name is appended because a host may run several nodes. */
    private static final String TABLE_PREFIX = "wgfabric_";

    private final NftablesFirewall firewall;
    private final String table;
    private final String interfaces;
    private final boolean hasInterfaces;
    private @Nullable Config applied;
    private String rules = "";
    private boolean removed;

    /**
     * The inbound traffic that the packet filter allows.
     *
     * @param localSubnets the subnets and devices behind this node, excluding the internet
     * @param relayedPrefixes the addresses and subnets of other nodes to which this node only relays; the destination
     *     node filters them
     * @param tcpServicePorts the TCP ports of this node's cluster services
     * @param udpServicePorts the UDP ports for dead-path signals and DNS
     * @param gatewayAddresses this node's gateway addresses, to which devices send DNS queries
     * @param serviceSources the only sources allowed to use cluster services and echo requests; null for all nodes
     */
    public record Config(
            List<FilterRule> rules,
            List<Address> addresses,
            List<Prefix> localSubnets,
            List<Prefix> relayedPrefixes,
            Set<Integer> tcpServicePorts,
            Set<Integer> udpServicePorts,
            List<Address> gatewayAddresses,
            @Nullable List<Prefix> serviceSources) {}

    public PacketFilter(NftablesFirewall firewall, String interfaceName, Set<String> names) {
        this.firewall = firewall;
        table = TABLE_PREFIX + interfaceName;
        hasInterfaces = !names.isEmpty();
        interfaces =
                names.stream().sorted().map(name -> '"' + name + '"').collect(Collectors.joining(", ", "{ ", " }"));
    }

    /**
     * Installs the filter rules, or restores them if another program has removed them.
     *
     * @param config the configuration, which should be the same instance while unchanged; null to allow all traffic
     * @return the reason why the filter is not enforced; empty if it is
     */
    @SuppressWarnings("ReferenceEquality")
    public String apply(@Nullable Config config) {
        if (!hasInterfaces) {
            return config == null
                    ? ""
                    : "the agent has no network interface to filter; your application must enforce the access policy";
        }
        if (config == null) {
            if (!removed) {
                firewall.delete(table);
                applied = null;
                removed = true;
            }
            return "";
        }
        if (config != applied) {
            rules = PacketFilterRenderer.render(config, interfaces);
            applied = config;
        }
        removed = false;
        return firewall.apply(table, rules);
    }
}
