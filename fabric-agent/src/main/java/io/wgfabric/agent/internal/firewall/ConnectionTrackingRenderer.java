package io.wgfabric.agent.internal.firewall;

import io.wgfabric.agent.internal.firewall.NftablesTable.Chain;
import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.api.net.Prefix;
import java.util.List;

/**
 * Renders the rules that undo another program's {@code notrack} for the overlay's packets, as an extension of the packet
 * filter's table. The filter needs connection tracking to tell a reply from a request, and so does NAT. Other packets stay
 * untracked, and those that are tracked anyway keep their zone and helper.
 */
final class ConnectionTrackingRenderer {
    /** Assigns the default zone, which replaces the kernel's note that a packet is untracked. */
    private static final String TRACK = "ct zone set 0";

    /** The last hook priority before connection tracking (-200). */
    private static final int BEFORE_TRACKING = -201;

    /** Rules that the kernel accepts if it has the optional features that {@link #render} uses. */
    static final NftablesRuleset PROBE = probe();

    private ConnectionTrackingRenderer() {}

    private static NftablesRuleset probe() {
        var table = new NftablesTable();
        table.hook("prerouting", BEFORE_TRACKING).add(DnsRedirectRules.HAS_LISTENER + " " + TRACK);
        return table.build();
    }

    static NftablesRuleset render(String interfaceName, PacketFilter.Config config) {
        var table = new NftablesTable();
        String overlay =
                NftablesTable.set(NftablesTable.quoted(new HostResources(interfaceName).wireGuardInterfaces()));
        List<Prefix> masqueraded = config.forwarding().localSubnets().stream()
                .filter(subnet -> !config.forwarding().withoutSnat().contains(subnet))
                .toList();
        // The reply to a masqueraded connection differs from this host's own traffic only in that it has no socket.
        Chain toHost = table.chain("track_masqueraded")
                .add(DnsRedirectRules.HAS_LISTENER + " accept")
                .add(TRACK);
        untracked(table, "prerouting")
                .add("iifname " + overlay + " " + TRACK + " accept")
                .add("iifname \"lo\" accept")
                .add(table.in("daddr", config.ownAddresses()), TRACK + " accept")
                // Another node may advertise the subnet that this host is in.
                .add(table.in("daddr", config.forwarding().remotePrefixes()), "fib daddr type unicast " + TRACK)
                .add(table.in("saddr", masqueraded), "fib daddr type local goto " + toHost.name());
        untracked(table, "output")
                .add("oifname " + overlay + " " + TRACK + " accept")
                .add(table.in("saddr", config.ownAddresses()), TRACK + " accept")
                .add(table.in("daddr", config.ownAddresses()), TRACK);
        return table.build();
    }

    /** Returns the chain for the untracked packets at a hook. */
    private static Chain untracked(NftablesTable table, String hook) {
        Chain chain = table.chain("untracked_" + hook);
        table.chain("track_" + hook)
                .add("type filter hook " + hook + " priority " + BEFORE_TRACKING + "; policy accept;")
                .add("ct state untracked goto " + chain.name());
        return chain;
    }
}
