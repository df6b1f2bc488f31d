package io.wgfabric.protocol.internal.access;

import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import java.util.List;

/**
 * The traffic that agents need between each other, which the access policy therefore always allows: pings and DNS. Immutable.
 *
 * @param tenantPeers the addresses of the peers that belong to a tenant
 * @param infrastructure the addresses of the hubs and managers; only these may use the services of a tenant's peer
 */
public record ClusterServices(List<Prefix> tenantPeers, List<Prefix> infrastructure) {
    /** The start of the tag that makes a node part of a tenant. */
    public static final String TENANT_TAG_PREFIX = "tenant:";

    /** The TCP port that Java pings when it cannot use ICMP (RFC 862). */
    public static final int ECHO_PORT = 7;

    /** The UDP and TCP port of the agent's DNS server. */
    public static final int DNS_PORT = 51_818;

    /** The TCP and UDP ports of the services. ICMP echo is allowed in addition. */
    public static final List<PortRange> PORTS = List.of(
            PortRange.parse("tcp/" + ECHO_PORT),
            PortRange.parse("udp/" + DNS_PORT),
            PortRange.parse("tcp/" + DNS_PORT));

    public ClusterServices {
        tenantPeers = List.copyOf(tenantPeers);
        infrastructure = List.copyOf(infrastructure);
    }

    /** Returns whether the node with one address may use the services of the agent with another. */
    public boolean allows(Prefix from, Prefix to) {
        return !tenantPeers.contains(to) || infrastructure.contains(from);
    }
}
