package io.wgfabric.agent;

import io.wgfabric.agent.wireguard.Confinement;
import io.wgfabric.agent.wireguard.Firewall;
import io.wgfabric.agent.wireguard.Forwarding;
import io.wgfabric.agent.wireguard.Neighbours;
import io.wgfabric.agent.wireguard.PacketFilter;
import io.wgfabric.agent.wireguard.Tunnels;
import io.wgfabric.agent.wireguard.Ways;
import io.wgfabric.api.AccessRule;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Role;
import io.wgfabric.core.netmap.Netmap;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Configures the host around the WireGuard interfaces: the packet filter, IP forwarding, DNS, and exceptions in
 * third-party firewalls that would drop overlay traffic. Confined to the reconcile thread.
 */
final class HostConfigurator {
    private static final Logger LOGGER = System.getLogger(HostConfigurator.class.getName());

    private final HostSettingsStore settings;
    private final Role role;
    private final Firewall firewall = new Firewall();
    private final Confinement leakGuard;
    private final Forwarding forwarding;
    private final PacketFilter filter;
    private final DnsConfigurator dns;

    /** Third-party firewalls get an exception for the device interface only on a gateway. */
    private final Neighbours meshExceptions;

    private final Neighbours gatewayExceptions;

    /** The last forwarding configuration from the managers that this host did not apply in full. */
    private Forwarding.@Nullable Duty lastRestricted;

    /** The netmap from which the next two fields were derived. */
    private @Nullable Netmap filterNetmap;

    private PacketFilter.@Nullable Scope filterScope;
    private @Nullable List<AccessRule> rules;

    HostConfigurator(HostSettingsStore settings, NodeStore.Identity identity) {
        this.settings = settings;
        role = identity.role();
        String interfaceName = identity.interfaceName();
        Set<String> interfaces = interfaceName == null ? Set.of() : Tunnels.allInterfaces(interfaceName);
        leakGuard = new Confinement(firewall, interfaceName);
        forwarding = new Forwarding(interfaces, settings.forwarding(), firewall);
        dns = new DnsConfigurator(interfaceName);
        filter = new PacketFilter(firewall, String.valueOf(interfaceName), interfaces);
        meshExceptions = new Neighbours(interfaceName == null ? Set.of() : Tunnels.interfaceNames(interfaceName));
        gatewayExceptions = new Neighbours(interfaces);
    }

    /** Sets the listener that runs when the firewall changes. */
    void onChange(Runnable listener) {
        firewall.onChange(listener);
    }

    /**
     * Configures the packet filter to allow only the traffic that the access policy permits.
     *
     * @return the reason why the policy is not fully enforced, or an empty string if it is
     */
    String applyPacketFilter(Netmap netmap, Netmap.Member self) {
        return filter.keep(filterScope(netmap, self));
    }

    /** Prevents overlay traffic from leaving through any other interface. */
    void applyLeakGuard(Ways routeConfig) {
        leakGuard.keep(routeConfig);
    }

    /** @param hostInterfaces whether the interfaces exist on this host, as opposed to inside the application */
    void reconcile(Netmap netmap, Netmap.Member self, boolean hostInterfaces) throws IOException {
        Forwarding.Duty config = restrictToAdvertised(DesiredNetworkFactory.forwarding(netmap, self));
        forwarding.set(config);
        dns.reconcile(netmap, self, settings.isDnsEnabled());
        if (hostInterfaces) {
            Neighbours exceptions = self.isGateway() ? gatewayExceptions : meshExceptions;
            exceptions.listen(firewall);
            exceptions.keep(netmap.pools(), !config.isNone());
        }
    }

    /** Updates DNS for a netmap whose node changes affect no other host setting. */
    void updateNames(Netmap netmap) {
        dns.updateNames(netmap);
    }

    /** Removes all host configuration after the node has been removed from the cluster. */
    void clear() {
        forwarding.set(Forwarding.Duty.NONE);
        filter.keep(null);
        dns.clear();
        gatewayExceptions.keep(List.of(), false);
    }

    /** Stops monitoring the firewall and serving DNS, and leaves the rules in place. */
    void release() {
        firewall.release();
        dns.release();
    }

    /**
     * Returns the traffic that the access policy allows, or null for all traffic. Returns the same instance while the
     * netmap is unchanged.
     */
    @SuppressWarnings("ReferenceEquality")
    private PacketFilter.@Nullable Scope filterScope(Netmap netmap, Netmap.Member self) {
        if (filterNetmap != netmap) {
            filterNetmap = netmap;
            filterScope = DesiredNetworkFactory.filterScope(netmap, self);
            if (!Objects.equals(netmap.rules(), rules)) {
                rules = netmap.rules();
                LOGGER.log(
                        Level.INFO,
                        "revision {0} has "
                                + (rules == null
                                        ? "no access policy"
                                        : "an access policy of " + rules.size() + " rules"),
                        netmap.revision());
            }
        }
        return filterScope;
    }

    /**
     * Restricts forwarding to the routes that the local administrator advertises, so that a compromised manager cannot
     * widen it.
     */
    private Forwarding.Duty restrictToAdvertised(Forwarding.Duty requested) throws IOException {
        List<Prefix> advertised = new ArrayList<>(settings.advertisedRoutes());
        if (role == Role.MGMT) {
            advertised.addAll(requested.pools());
        }
        Forwarding.Duty allowed = requested.within(advertised);
        if (!allowed.equals(requested) && !requested.equals(lastRestricted)) {
            LOGGER.log(
                    Level.WARNING,
                    "the managers have this machine forward "
                            + (requested.relays() && !allowed.relays()
                                    ? "between other nodes"
                                    : "to " + requested.own())
                            + ", and it offers " + settings.advertisedRoutes()
                            + ": nothing else is forwarded; 'fabric peer offer' changes that");
        }
        lastRestricted = allowed.equals(requested) ? null : requested;
        return allowed;
    }
}
