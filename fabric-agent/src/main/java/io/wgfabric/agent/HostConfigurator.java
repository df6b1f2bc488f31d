package io.wgfabric.agent;

import io.wgfabric.agent.backend.WireGuardBackendFactory;
import io.wgfabric.agent.dns.DnsConfigurator;
import io.wgfabric.agent.firewall.FirewallAllowRules;
import io.wgfabric.agent.firewall.ForwardingConfigurator;
import io.wgfabric.agent.firewall.NftablesFirewall;
import io.wgfabric.agent.firewall.OverlayTrafficLeakGuard;
import io.wgfabric.agent.firewall.PacketFilter;
import io.wgfabric.agent.wireguard.RouteConfig;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.storage.IdentityStore;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Configures the host's packet filter, IP forwarding, DNS and third-party firewalls for overlay traffic. Confined to
 * the reconcile thread.
 */
final class HostConfigurator implements ReconcileLoop.Host {
    private static final Logger LOGGER = System.getLogger(HostConfigurator.class.getName());

    private final HostSettingsStore settings;
    private final NodeRole role;
    private final NftablesFirewall firewall = new NftablesFirewall();
    private final OverlayTrafficLeakGuard leakGuard;
    private final ForwardingConfigurator forwarding;
    private final PacketFilter filter;
    private final DnsConfigurator dns;

    /** The rules that allow mesh traffic through third-party firewalls. A gateway also needs its device interface. */
    private final FirewallAllowRules meshExceptions;

    private final FirewallAllowRules gatewayExceptions;

    private ForwardingConfigurator.@Nullable Config lastRestricted;

    /** The netmap from which the cached firewall rules were computed. */
    private @Nullable Netmap filterNetmap;

    private PacketFilter.@Nullable Config filterScope;
    private @Nullable List<AccessRule> rules;

    HostConfigurator(HostSettingsStore settings, IdentityStore.Identity identity) {
        this.settings = settings;
        role = identity.role();
        String interfaceName = identity.interfaceName();
        Set<String> interfaces =
                interfaceName == null ? Set.of() : WireGuardBackendFactory.allInterfaces(interfaceName);
        leakGuard = new OverlayTrafficLeakGuard(firewall, interfaceName);
        forwarding = new ForwardingConfigurator(interfaces, settings.forwarding(), firewall);
        dns = new DnsConfigurator(interfaceName);
        filter = new PacketFilter(firewall, String.valueOf(interfaceName), interfaces);
        meshExceptions = new FirewallAllowRules(
                interfaceName == null ? Set.of() : WireGuardBackendFactory.interfaceNames(interfaceName));
        gatewayExceptions = new FirewallAllowRules(interfaces);
    }

    @Override
    public void onChange(Runnable listener) {
        firewall.onChange(listener);
    }

    @Override
    public String applyPacketFilter(Netmap netmap, Netmap.Member self) {
        return filter.apply(filterScope(netmap, self));
    }

    @Override
    public void applyLeakGuard(RouteConfig routeConfig) {
        leakGuard.apply(routeConfig);
    }

    @Override
    public void reconcile(Netmap netmap, Netmap.Member self, boolean hostInterfaces) throws IOException {
        ForwardingConfigurator.Config config = restrictToAdvertised(DesiredTunnelStateFactory.forwarding(netmap, self));
        forwarding.set(config);
        dns.reconcile(netmap, self, settings.isDnsEnabled());
        if (hostInterfaces) {
            FirewallAllowRules exceptions = self.isGateway() ? gatewayExceptions : meshExceptions;
            exceptions.checkForChanges(firewall);
            exceptions.apply(netmap.pools(), !config.isEmpty());
        }
    }

    @Override
    public void updateNames(Netmap netmap) {
        dns.updateNames(netmap);
    }

    @Override
    public void clear() {
        forwarding.set(ForwardingConfigurator.Config.NONE);
        filter.apply(null);
        dns.clear();
        gatewayExceptions.apply(List.of(), false);
    }

    @Override
    public void release() {
        firewall.release();
        dns.release();
    }

    /**
     * Returns the packet filter configuration that enforces the access policy. Null if all inbound traffic is allowed.
     * Cached per netmap.
     */
    @SuppressWarnings("ReferenceEquality")
    private PacketFilter.@Nullable Config filterScope(Netmap netmap, Netmap.Member self) {
        if (filterNetmap != netmap) {
            filterNetmap = netmap;
            filterScope = DesiredTunnelStateFactory.filterScope(netmap, self);
            if (!Objects.equals(netmap.rules(), rules)) {
                rules = netmap.rules();
                if (rules == null) {
                    LOGGER.log(Level.INFO, "Netmap revision {0} has no access policy", netmap.revision());
                } else {
                    String format = "Netmap revision {0} has an access policy with {1} rules";
                    LOGGER.log(Level.INFO, format, netmap.revision(), rules.size());
                }
            }
        }
        return filterScope;
    }

    /** Restricts forwarding to the routes that this node advertises. A compromised manager thus cannot add others. */
    private ForwardingConfigurator.Config restrictToAdvertised(ForwardingConfigurator.Config requested)
            throws IOException {
        List<Prefix> advertised = new ArrayList<>(settings.advertisedRoutes());
        if (role == NodeRole.MGMT) {
            advertised.addAll(requested.pools());
        }
        ForwardingConfigurator.Config allowed = requested.restrictTo(advertised);
        if (!allowed.equals(requested) && !requested.equals(lastRestricted)) {
            boolean relayingDenied = requested.relays() && !allowed.relays();
            List<Prefix> denied = new ArrayList<>(requested.localSubnets());
            denied.removeAll(allowed.localSubnets());
            String message = relayingDenied
                    ? "Not relaying traffic for other nodes; to allow it, add 'hub' to the list"
                            + " given to 'fabric peer advertise-routes'"
                    : "Not forwarding to unadvertised subnets " + denied + "; see 'fabric peer advertise-routes'";
            LOGGER.log(Level.WARNING, message);
        }
        lastRestricted = allowed.equals(requested) ? null : requested;
        return allowed;
    }
}
