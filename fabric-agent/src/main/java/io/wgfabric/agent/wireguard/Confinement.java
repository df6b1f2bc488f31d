package io.wgfabric.agent.wireguard;

import io.wgfabric.api.Endpoint;
import io.wgfabric.api.Prefix;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Drops packets for other nodes that would leave this host by another interface than the fabric's. Routes lead them
 * into the fabric ({@link RoutingRules}); but other VPNs put their own routes first, and would get all packets until
 * the agent has mended that. Without nft there is no such rule. Used by one thread.
 */
public final class Confinement {
    private static final String TABLE = "wgfabric_out_";

    private final Firewall firewall;
    private final Set<String> interfaces;
    private final String table;
    private boolean withdrawn;

    /** @param interfaceName that of the main plane; null for a node without one */
    public Confinement(Firewall firewall, @Nullable String interfaceName) {
        this.firewall = firewall;
        interfaces = interfaceName == null ? Set.of() : Tunnels.allInterfaces(interfaceName);
        table = interfaceName == null
                ? TABLE
                : TABLE + String.join("_", new TreeSet<>(Tunnels.interfaceNames(interfaceName)));
    }

    /** Puts the rules into force; a node that is no member any more drops nothing. */
    public void keep(Ways ways) {
        if (interfaces.isEmpty() || !Firewall.isInstalled()) {
            return;
        }
        String rules = rules(ways);
        if (!rules.isEmpty()) {
            withdrawn = false;
            var unused = firewall.keepLoosely(table, rules);
        } else if (!withdrawn) {
            withdrawn = true;
            firewall.drop(table);
        }
    }

    /** Returns the rules of the table; empty for none. */
    String rules(Ways ways) {
        if (ways.pools(true).isEmpty() && ways.pools(false).isEmpty()) {
            return "";
        }
        StringBuilder rules = new StringBuilder(512);
        rules.append("  chain leaving {\n    type filter hook postrouting priority filter; policy accept;\n");
        accept(
                rules,
                "oifname",
                interfaces.stream().map(name -> '"' + name + '"').toList());
        accept(rules, "oifname", List.of("\"lo\""));
        accept(rules, "udp sport", ways.ports());
        accept(rules, "tcp sport", ways.answers());
        for (boolean v4 : new boolean[] {true, false}) {
            String daddr = v4 ? "ip daddr" : "ip6 daddr";
            accept(
                    rules,
                    daddr,
                    ways.managers().stream()
                            .map(Endpoint::address)
                            .filter(address -> address.isV4() == v4)
                            .collect(Collectors.toCollection(TreeSet::new)));
            accept(rules, daddr, Prefix.outermost(ways.nearer(v4)));
            if (!ways.pools(v4).isEmpty()) {
                rules.append("    ").append(daddr).append(set(ways.pools(v4))).append(" drop\n");
            }
        }
        return rules.append("  }\n").toString();
    }

    private static void accept(StringBuilder rules, String what, Collection<?> values) {
        if (!values.isEmpty()) {
            rules.append("    ").append(what).append(set(values)).append(" accept\n");
        }
    }

    private static String set(Collection<?> values) {
        return values.stream().map(Object::toString).collect(Collectors.joining(", ", " { ", " }"));
    }
}
