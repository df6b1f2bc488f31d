package io.wgfabric.agent.internal.heartbeat;

import io.wgfabric.agent.internal.desired.RouteConfigFactory;
import io.wgfabric.agent.internal.system.AgentClock;
import io.wgfabric.agent.internal.underlay.EndpointDiscovery;
import io.wgfabric.agent.internal.underlay.LocalNetworkMonitor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import io.wgfabric.protocol.internal.system.HostAddress;
import io.wgfabric.protocol.internal.system.LogMessageThrottle;
import io.wgfabric.protocol.internal.system.UnderlayAddressFinder;
import io.wgfabric.protocol.internal.system.WireGuardPorts;
import io.wgfabric.protocol.internal.wire.SetIpv6Request;
import io.wgfabric.protocol.internal.wire.UpdateEndpointsRequest;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reports this host's WireGuard endpoints to the managers. On a manager, it only tracks the local addresses, and the
 * server process publishes the endpoints. Confined to the reporter thread.
 */
public final class EndpointPublisher {
    private static final Logger LOGGER = System.getLogger(EndpointPublisher.class.getName());

    /** The delay after which changed endpoints are read again, to confirm them. */
    static final Duration DISCOVERY_INTERVAL = Duration.ofMillis(500);

    private final IdentityStore store;
    private final ControlPlaneClient client;
    private final LocalNetworkMonitor networks;
    private final RouteConfigFactory routing;
    private final Supplier<List<Endpoint>> seenByRelays;
    private final AgentClock clock;
    private final EndpointDiscovery discovery = new EndpointDiscovery(this::isHostAddress);

    private IdentityStore.Identity identity;
    private @Nullable LogMessageThrottle cloneWarningBackoff;

    /** This host's addresses. Null if they need to be rediscovered, and always on a manager. */
    private @Nullable List<Address> addresses;

    /** All of this host's addresses, advertised or not. Null until they are needed after a rediscovery. */
    private @Nullable List<HostAddress> hostAddresses;

    private Predicate<Address> isOverlay = address -> false;

    /** Whether the managers have confirmed that this node does not disable IPv6. It may have no IPv6 address. */
    private boolean ipv6Confirmed;

    private @Nullable LogMessageThrottle ipv6Backoff;

    public EndpointPublisher(
            IdentityStore store,
            ControlPlaneClient client,
            LocalNetworkMonitor networks,
            RouteConfigFactory routing,
            Supplier<List<Endpoint>> seenByRelays,
            AgentClock clock)
            throws IOException {
        this.seenByRelays = seenByRelays;
        this.store = store;
        identity = store.identity();
        this.client = client;
        this.networks = networks;
        this.routing = routing;
        this.clock = clock;
    }

    void invalidateAddresses() {
        addresses = null;
    }

    /**
     * Refreshes the agent's information about the underlay network. Rereads this host's attached subnets if necessary,
     * and resolves the managers' host names.
     */
    void refreshUnderlay(@Nullable Netmap netmap, boolean isCheckDue) {
        isOverlay = netmap == null ? isOverlay : netmap::isOverlayAddress;
        if (netmap != null && (addresses == null || isCheckDue)) {
            addresses = null;
            networks.refresh(netmap);
        }
        routing.resolve(client.managers());
    }

    /**
     * Sends this node's WireGuard endpoints to the managers if they have changed.
     *
     * @return whether a change is unconfirmed, so that this must be called again after {@link #DISCOVERY_INTERVAL}
     */
    boolean publish(@Nullable Member self) throws IOException {
        if (self == null || identity.role() != NodeRole.PEER) {
            return false;
        }
        if (!ports().equals(WireGuardPorts.of(self.endpoints())) || discovery.hasPendingUpdate(self.endpoints())) {
            // An update must not undo 'fabric peer set-port', which changes the stored ports while the agent runs.
            identity = store.identity();
        }
        List<Address> localAddresses = addresses == null
                ? UnderlayAddressFinder.discover(identity.advertise(), client.nextHops(), isOverlay)
                : addresses;
        hostAddresses = addresses == null ? null : hostAddresses;
        addresses = localAddresses;

        discovery.setRelayObservations(seenByRelays.get());

        Optional<NodeEndpoints> update =
                discovery.pollUpdate(localAddresses, ports(), identity.advertise() == null, self.endpoints());
        update.ifPresent(this::send);

        return discovery.hasPendingUpdate(self.endpoints());
    }

    /** A relay session may still use a deprecated address, which is no sign of a NAT. */
    private boolean isHostAddress(Address address) {
        hostAddresses = hostAddresses == null ? networks.addresses() : hostAddresses;
        return hostAddresses.stream().anyMatch(own -> own.address().equals(address));
    }

    private WireGuardPorts ports() {
        return new WireGuardPorts(identity.mainPort(), identity.sparePort());
    }

    /** Reports whether this host has IPv6 disabled, if the netmap shows otherwise. */
    void publishIpv6State(@Nullable Netmap netmap, @Nullable Member self) {
        if (netmap == null
                || self == null
                || !networks.hasHostInterface()
                || netmap.pools().stream().allMatch(Prefix::isV4)
                || self.addresses().stream().noneMatch(Address::isV4)) {
            return;
        }
        boolean enabled = !LocalNetworkMonitor.isIpv6Disabled(String.valueOf(identity.interfaceName()));
        boolean published = !self.addresses().stream().allMatch(Address::isV4);
        ipv6Confirmed &= enabled && !published;
        if (enabled == published || ipv6Confirmed) {
            ipv6Backoff = null;
        } else if (ipv6Backoff == null || ipv6Backoff.isDue(clock.nanoTime())) {
            ipv6Backoff = ipv6Backoff == null ? new LogMessageThrottle(clock.nanoTime()) : ipv6Backoff;
            try {
                var request = new SetIpv6Request(enabled);
                client.call("PUT", "/v1/nodes/" + identity.node() + "/ipv6", request, Void.class);
                ipv6Confirmed = enabled;
            } catch (ControlPlaneException e) {
                LOGGER.log(Level.DEBUG, "Failed to report the IPv6 state of this node: {0}", e.getMessage());
            }
        }
    }

    private void send(NodeEndpoints endpoints) {
        try {
            var request = new UpdateEndpointsRequest(endpoints, null);
            client.call("PUT", "/v1/nodes/" + identity.node() + "/endpoints", request, Void.class);
        } catch (ControlPlaneException e) {
            boolean warn = e.is(ProblemType.NODE_IN_TWO_PLACES)
                    && (cloneWarningBackoff == null || cloneWarningBackoff.isDue(clock.nanoTime()));
            if (warn && cloneWarningBackoff == null) {
                cloneWarningBackoff = new LogMessageThrottle(clock.nanoTime());
            }
            Level level = warn ? Level.WARNING : Level.DEBUG;
            LOGGER.log(level, "Failed to report the endpoints of this node: {0}", e.getMessage());
        }
    }
}
