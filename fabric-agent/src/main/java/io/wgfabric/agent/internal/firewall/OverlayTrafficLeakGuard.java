package io.wgfabric.agent.internal.firewall;

import static io.wgfabric.agent.internal.firewall.NftablesTable.anyOf;
import static io.wgfabric.agent.internal.firewall.NftablesTable.quoted;

import io.wgfabric.agent.internal.firewall.NftablesTable.Chain;
import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.system.HostResources.Table;
import io.wgfabric.agent.internal.wireguard.RouteConfig;
import io.wgfabric.api.net.Prefix;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Drops packets with overlay addresses on non-overlay interfaces. Inbound, such a source address is forged. Outbound,
 * {@code PolicyRoutingRules} routes them into the overlay, but another VPN can insert its routes first and would receive
 * them until the agent repairs the routing. Underlay addresses that lie in a pool are exempt.
 * With an exit node, it also {@linkplain ExitDnsRenderer redirects DNS queries}.
 * Does nothing if nft is not
 * installed. Not thread-safe.
 */
public final class OverlayTrafficLeakGuard {

    private final NftablesFirewall firewall;
    private final Set<String> interfaces;
    private final String table;
    private boolean removed;

    /** @param interfaceName the name of the main interface, or null if the node has none */
    public OverlayTrafficLeakGuard(NftablesFirewall firewall, @Nullable String interfaceName) {
        this.firewall = firewall;
        interfaces = interfaceName == null ? Set.of() : new HostResources(interfaceName).wireGuardInterfaces();
        table = interfaceName == null ? "" : new HostResources(interfaceName).table(Table.LEAK_GUARD);
    }

    /** Installs the nftables rules against overlay traffic leaks. Removes them once the node has left the cluster. */
    public void apply(RouteConfig config) {
        if (interfaces.isEmpty() || !NftablesFirewall.isInstalled()) {
            return;
        }
        if (needsRules(config)) {
            removed = false;
            var unused = firewall.apply(table, render(config));
        } else if (!removed) {
            removed = true;
            firewall.delete(table);
        }
    }

    /**
     * Like {@link #apply}, for a process that does not keep running.
     *
     * @return the reason why the rules are not active; empty on success
     */
    public String applyOnce(RouteConfig config) {
        if (!needsRules(config)) {
            firewall.delete(table);
            return "";
        }
        return firewall.ensureLoaded(table, render(config));
    }

    private static boolean needsRules(RouteConfig config) {
        return !config.pools(true).isEmpty() || !config.pools(false).isEmpty() || config.useExitNode();
    }

    private NftablesRuleset render(RouteConfig config) {
        NftablesTable rules = new NftablesTable();
        Chain inbound = rules.hook("prerouting", PacketFilterRenderer.BEFORE_NAT + 10);
        addRules(rules, inbound, config, "iifname", "dport", "saddr");
        addRules(rules, rules.hook("postrouting", 0), config, "oifname", "sport", "daddr");
        if (config.useExitNode()) {
            ExitDnsRenderer.render(rules, config, interfaces);
        }
        return rules.build();
    }

    private void addRules(
            NftablesTable rules, Chain chain, RouteConfig config, String link, String localPort, String remoteAddress) {
        List<Prefix> managers = config.managers().stream()
                .map(manager -> manager.address().toPrefix())
                .filter(manager -> config.pools().stream().anyMatch(manager::overlaps))
                .toList();
        chain.add(anyOf(link, quoted(interfaces)), "accept")
                .add(link + " \"lo\" accept")
                .add(anyOf("udp " + localPort, config.wireGuardPorts()), "accept")
                .add(anyOf("tcp " + localPort, config.apiPorts()), "accept")
                .add(rules.in(remoteAddress, managers), "accept");
        for (boolean v4 : new boolean[] {true, false}) {
            chain.add(rules.in(remoteAddress, config.attachedSubnetsInPools(v4)), "accept")
                    .add(rules.in(remoteAddress, config.pools(v4)), "drop");
        }
    }
}
