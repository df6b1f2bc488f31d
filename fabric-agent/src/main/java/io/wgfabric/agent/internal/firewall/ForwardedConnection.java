package io.wgfabric.agent.internal.firewall;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.access.ClusterServices;
import io.wgfabric.protocol.internal.access.FilterRule;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A connection that this host forwards into or out of a tunnel. Its methods repeat the decisions of {@link
 * PacketFilterRenderer} for connections whose packets bypass the filter. They may take an allowed connection for a denied
 * one only if it has no NAT, or needs no rule.
 *
 * @param received the connection as it arrives at this host, before NAT
 * @param sent the connection as it leaves this host, after NAT
 */
record ForwardedConnection(Tuple received, Tuple sent) {
    /** Matches the protocols that a flowtable accepts. The second group of addresses and ports is that of a reply. */
    private static final Pattern ENTRY = Pattern.compile("(tcp|udp|gre) .*?"
            + "src=(\\S+) dst=(\\S+) (?:sport=\\d+ dport=(\\d+) )?.*?"
            + "src=(\\S+) dst=(\\S+) (?:sport=(\\d+) )?");

    /** The header fields that the access policy depends on. {@code port} is the server's, or 0 if there is none. */
    record Tuple(String protocol, Address client, Address server, int port) {
        boolean matches(FilterRule rule, PacketFilter.Config config) {
            return (rule.ports() == null || rule.ports().stream().anyMatch(this::isIn))
                    && Objects.requireNonNullElse(rule.to(), config.ownAddresses()).stream()
                            .anyMatch(prefix -> prefix.contains(server)
                                    && (prefix.length() > 0 || !contains(config.nonInternetPrefixes(), server)))
                    && contains(rule.from(), client);
        }

        private boolean isIn(PortRange ports) {
            return ports.protocol().text().equals(protocol) && ports.first() <= port && port <= ports.last();
        }
    }

    /** Parses a line of {@code conntrack -L}. Returns empty if it is unreadable, or for a protocol that is never offloaded. */
    static Optional<ForwardedConnection> parse(String line) {
        Matcher entry = ENTRY.matcher(line);
        try {
            return entry.lookingAt()
                    ? Optional.of(new ForwardedConnection(tuple(entry, 2, 3, 4), tuple(entry, 6, 5, 7)))
                    : Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static Tuple tuple(Matcher entry, int client, int server, int port) {
        return new Tuple(
                entry.group(1),
                Address.parse(entry.group(client)),
                Address.parse(entry.group(server)),
                Integer.parseInt(Objects.requireNonNullElse(entry.group(port), "0")));
    }

    boolean isAllowed(PacketFilter.Config config, HostInterfaces host) {
        boolean inbound = isRemote(received.client(), config, host);
        boolean outbound = !inbound || isRemote(sent.server(), config, host);
        return (!inbound || mayArrive(config, host)) && (!outbound || mayLeave(inbound, config, host));
    }

    private boolean mayArrive(PacketFilter.Config config, HostInterfaces host) {
        Address server = received.server();
        boolean isServed;
        if (isLocal(server, config)) {
            isServed = true;
        } else if (contains(config.overlayPrefixes(), server)) {
            isServed = config.forwarding().isHub();
        } else {
            isServed = config.forwarding().isExit(server.isV4())
                    && !contains(config.nonInternetPrefixes(), server)
                    && !contains(host.publicSubnets(), server);
        }
        return isServed && !contains(config.forwarding().declined(), received.client()) && hasRule(received, config);
    }

    private boolean mayLeave(boolean inbound, PacketFilter.Config config, HostInterfaces host) {
        boolean isPortForward = !received.server().equals(sent.server());
        boolean isLocal = isLocal(sent.client(), config);
        boolean isRouted = isRemote(sent.server(), config, host)
                ? !contains(config.forwarding().declined(), sent.server())
                : !contains(config.nonInternetPrefixes(), sent.server());
        boolean needsRule = isLocal || contains(config.devices(), sent.server());
        return isRouted && (inbound || isLocal || isPortForward) && (!needsRule || hasRule(sent, config));
    }

    /** Returns what the flow log lists for this connection, as {@link FlowRulesRenderer} would record it. */
    Optional<Tuple> recorded(PacketFilter.Config config, HostInterfaces host) {
        boolean inbound = isRemote(received.client(), config, host);
        Tuple tuple = inbound ? received : sent;
        boolean toDevice = contains(config.devices(), tuple.server());
        boolean isRelayed = inbound
                && isRemote(tuple.server(), config, host)
                && !toDevice
                && !contains(config.devices(), tuple.client());
        boolean isClusterTraffic = !toDevice
                && Objects.requireNonNull(config.unrecorded()).stream().anyMatch(rule -> tuple.matches(rule, config));
        return isRelayed || isClusterTraffic ? Optional.empty() : Optional.of(tuple);
    }

    private static boolean hasRule(Tuple tuple, PacketFilter.Config config) {
        PacketFilter.Policy policy = config.policy();
        return policy == null
                || policy.rules().stream().anyMatch(rule -> tuple.matches(rule, config))
                || isClusterService(tuple, policy, config);
    }

    private static boolean isClusterService(Tuple tuple, PacketFilter.Policy policy, PacketFilter.Config config) {
        return ClusterServices.PORTS.stream().anyMatch(tuple::isIn)
                && contains(config.pools(), tuple.client())
                && contains(config.pools(), tuple.server())
                && !contains(config.devices(), tuple.server())
                && policy.serviceRules().stream().anyMatch(rule -> tuple.matches(rule, config));
    }

    private static boolean isLocal(Address address, PacketFilter.Config config) {
        return contains(config.ownAddresses(), address)
                || contains(config.forwarding().sites(), address);
    }

    private static boolean isRemote(Address address, PacketFilter.Config config, HostInterfaces host) {
        return contains(config.forwarding().remotePrefixes(), address)
                && !isLocal(address, config)
                && !contains(host.containerSubnets(), address);
    }

    private static boolean contains(List<Prefix> prefixes, Address address) {
        return prefixes.stream().anyMatch(prefix -> prefix.contains(address));
    }
}
