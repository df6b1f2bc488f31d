package io.wgfabric.agent.internal.firewall;

import io.wgfabric.agent.internal.firewall.NftablesTable.Chain;
import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.system.HostResources.Table;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.access.ClusterServices;
import java.util.List;
import java.util.stream.Stream;

/**
 * Redirects queries for port 53 of overlay addresses to the agent's DNS port. Binding port 53 instead would keep a DNS
 * server on this host, such as dnsmasq, from starting. The kernel checks for such a server on each new flow that
 * arrives, so it takes precedence from the moment that it listens. Not thread-safe.
 */
public final class DnsRedirectRules {
    private static final String QUERY = "meta l4proto { tcp, udp } th dport 53";

    /** Matches if any socket would receive the packet. */
    static final String HAS_LISTENER = "socket transparent { 0, 1 }";

    /** The hook priority after destination NAT (-100), with which a container engine publishes a DNS server's port. */
    private static final int AFTER_PUBLISHED_PORTS = -80;

    private final NftablesFirewall firewall;
    private final String table;
    private boolean removed;

    /**
     * The addresses at which the agent answers on port 53.
     *
     * @param forAll those for all other hosts
     * @param forSubnets those for the clients in {@code subnets}
     * @param forHost those for this host's own queries
     */
    public record Config(List<Address> forAll, List<Address> forSubnets, List<Prefix> subnets, List<Address> forHost) {
        public List<Address> addresses() {
            return Stream.of(forAll, forSubnets, forHost).flatMap(List::stream).toList();
        }
    }

    public DnsRedirectRules(NftablesFirewall firewall, String interfaceName) {
        this.firewall = firewall;
        table = new HostResources(interfaceName).table(Table.DNS_REDIRECT);
    }

    /** Installs the rules, or restores them if another program has removed them. Returns false if that fails. */
    public boolean apply(Config config) {
        if (config.addresses().isEmpty()) {
            remove();
            return true;
        }
        removed = false;
        return firewall.apply(table, render(config)).isEmpty();
    }

    public void remove() {
        if (!removed) {
            firewall.delete(table);
            removed = true;
        }
    }

    private static NftablesRuleset render(Config config) {
        NftablesTable rules = new NftablesTable();
        Chain inbound = natHook(rules, "prerouting").add(QUERY + " " + HAS_LISTENER + " accept");
        Chain outbound = natHook(rules, "output");
        config.forAll().forEach(address -> inbound.add(to(rules, address), redirect(address)));
        config.forSubnets()
                .forEach(address ->
                        inbound.add(to(rules, address), rules.in("saddr", config.subnets()), redirect(address)));
        config.forHost().forEach(address -> outbound.add(to(rules, address), redirect(address)));
        return rules.build();
    }

    private static Chain natHook(NftablesTable rules, String hook) {
        return rules.chain("on_" + hook)
                .add("type nat hook " + hook + " priority " + AFTER_PUBLISHED_PORTS + "; policy accept;");
    }

    private static NftablesTable.Match to(NftablesTable rules, Address address) {
        return rules.in("daddr", List.of(address.toPrefix()));
    }

    private static String redirect(Address address) {
        return QUERY + " dnat " + NftablesTable.header(address.isV4()) + " to "
                + new Endpoint(address, ClusterServices.DNS_PORT);
    }
}
