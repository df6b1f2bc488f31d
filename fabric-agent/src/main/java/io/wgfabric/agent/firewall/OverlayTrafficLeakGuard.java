package io.wgfabric.agent.firewall;

import io.wgfabric.agent.backend.WireGuardBackendFactory;
import io.wgfabric.agent.wireguard.RouteConfig;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Drops overlay-bound packets that would leave this host through a non-overlay interface. {@code PolicyRoutingRules}
 * routes them into the overlay, but another VPN can insert its routes first and would receive them until the agent
 * repairs the routing. Does nothing if nft is not installed. Not thread-safe.
 */
public final class OverlayTrafficLeakGuard {
    private static final String TABLE_PREFIX = "wgfabric_out_";

    private final NftablesFirewall firewall;
    private final Set<String> interfaces;
    private final String table;
    private boolean removed;

    /** @param interfaceName the name of the main interface, or null if the node has none */
    public OverlayTrafficLeakGuard(NftablesFirewall firewall, @Nullable String interfaceName) {
        this.firewall = firewall;
        interfaces = interfaceName == null ? Set.of() : WireGuardBackendFactory.allInterfaces(interfaceName);
        table = interfaceName == null
                ? TABLE_PREFIX
                : TABLE_PREFIX + String.join("_", new TreeSet<>(WireGuardBackendFactory.interfaceNames(interfaceName)));
    }

    /** Installs the nftables rules against overlay traffic leaks. Removes them once the node has left the cluster. */
    public void apply(RouteConfig config) {
        if (interfaces.isEmpty() || !NftablesFirewall.isInstalled()) {
            return;
        }
        String rules = renderRules(config);
        if (!rules.isEmpty()) {
            removed = false;
            var unused = firewall.applyUnmonitored(table, rules);
        } else if (!removed) {
            removed = true;
            firewall.delete(table);
        }
    }

    /** Returns the body of the nftables table, or an empty string if no rules are needed. */
    String renderRules(RouteConfig config) {
        if (config.pools(true).isEmpty() && config.pools(false).isEmpty()) {
            return "";
        }
        StringBuilder rules = new StringBuilder(512);
        rules.append("  chain leaving {\n    type filter hook postrouting priority filter; policy accept;\n");
        List<String> quotedNames =
                interfaces.stream().map(name -> '"' + name + '"').toList();
        appendAccept(rules, "oifname", quotedNames);
        appendAccept(rules, "oifname", List.of("\"lo\""));
        appendAccept(rules, "udp sport", config.wireGuardPorts());
        appendAccept(rules, "tcp sport", config.apiPorts());
        for (boolean v4 : new boolean[] {true, false}) {
            String daddr = v4 ? "ip daddr" : "ip6 daddr";
            Set<Address> managers = config.managers().stream()
                    .map(Endpoint::address)
                    .filter(address -> address.isV4() == v4)
                    .collect(Collectors.toCollection(TreeSet::new));
            appendAccept(rules, daddr, managers);
            appendAccept(rules, daddr, Prefix.outermost(config.attachedSubnetsInPools(v4)));
            if (!config.pools(v4).isEmpty()) {
                rules.append("    " + daddr + nftSet(config.pools(v4)) + " drop\n");
            }
        }
        return rules.append("  }\n").toString();
    }

    private static void appendAccept(StringBuilder rules, String selector, Collection<?> values) {
        if (!values.isEmpty()) {
            rules.append("    ").append(selector).append(nftSet(values)).append(" accept\n");
        }
    }

    private static String nftSet(Collection<?> values) {
        return values.stream().map(Object::toString).collect(Collectors.joining(", ", " { ", " }"));
    }
}
