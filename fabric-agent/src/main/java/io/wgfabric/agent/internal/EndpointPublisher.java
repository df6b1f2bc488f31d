package io.wgfabric.agent.internal;

import io.wgfabric.agent.internal.nat.StunClient;
import io.wgfabric.agent.internal.system.AgentClock;
import io.wgfabric.agent.internal.underlay.EndpointDiscovery;
import io.wgfabric.agent.internal.underlay.LocalNetworkMonitor;
import io.wgfabric.api.ApiProblemType;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.relay.StunCodec;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import io.wgfabric.protocol.internal.system.LogMessageThrottle;
import io.wgfabric.protocol.internal.system.UnderlayAddressFinder;
import io.wgfabric.protocol.internal.system.WireGuardPorts;
import io.wgfabric.protocol.internal.wire.SetIpv6Request;
import io.wgfabric.protocol.internal.wire.UpdateEndpointsRequest;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reports this host's WireGuard endpoints to the managers. On a manager, it only tracks the local addresses, and the
 * server process publishes the endpoints. Confined to the reporter thread.
 */
final class EndpointPublisher {
    private static final Logger LOGGER = System.getLogger(EndpointPublisher.class.getName());

    /** The delay between attempts to discover this node's public IP address and port. */
    static final Duration DISCOVERY_INTERVAL = Duration.ofMillis(500);

    /**
     * How long after startup a node sends heartbeats more often. It does so only while it waits to learn its public
     * endpoint.
     */
    private static final Duration STARTUP_PERIOD = Duration.ofSeconds(10);

    private final IdentityStore store;
    private final ControlPlaneClient client;
    private final LocalNetworkMonitor networks;
    private final RouteConfigFactory routing;
    private final Supplier<List<Endpoint>> seenByRelays;
    private final AgentClock clock;
    private final Instant startedAt;
    private final EndpointDiscovery discovery = new EndpointDiscovery();

    private IdentityStore.Identity identity;
    private @Nullable LogMessageThrottle cloneWarningBackoff;

    /** This host's addresses. Null if they need to be rediscovered, and always on a manager. */
    private @Nullable List<Address> addresses;

    private boolean observedByManager;
    private Predicate<Address> isOverlay = address -> false;

    /** Whether the managers have confirmed that this node does not disable IPv6. It may have no IPv6 address. */
    private boolean ipv6Confirmed;

    private @Nullable LogMessageThrottle ipv6Backoff;

    EndpointPublisher(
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
        startedAt = clock.instant();
    }

    void invalidateAddresses() {
        addresses = null;
    }

    /**
     * Refreshes the agent's information about the underlay network. Rereads this host's attached subnets if necessary,
     * and resolves the managers' host names.
     */
    void refreshUnderlay(@Nullable Netmap netmap, boolean subnetsDue, boolean leakCheckDue) {
        isOverlay = netmap == null ? isOverlay : netmap::isOverlayAddress;
        if (netmap != null && (addresses == null || subnetsDue)) {
            addresses = null;
            networks.refresh(netmap);
        }
        if (netmap != null && leakCheckDue) {
            networks.checkRouteLeaks(netmap, identity.node());
        }
        routing.resolve(client.managers());
    }

    /**
     * Records this node's WireGuard endpoint as seen by a manager. {@code endpoint} is null if the manager sees no
     * packets from this node.
     */
    void onObserved(String manager, @Nullable Endpoint endpoint) {
        if (endpoint != null && !isOverlay.test(endpoint.address())) {
            observedByManager = true;
            discovery.observe(manager, endpoint);
        }
    }

    /**
     * Sends this node's WireGuard endpoints to the managers if they have changed.
     *
     * @param stunDue whether to query STUN first, if no manager has observed this node
     * @param queryManager asks the given manager for this node's endpoint and passes it to {@link #onObserved}
     * @return whether discovery is unfinished and should continue after {@link #DISCOVERY_INTERVAL}
     */
    boolean publish(@Nullable Member self, boolean stunDue, Consumer<String> queryManager) throws IOException {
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
        addresses = localAddresses;
        discovery.retain(client.managers());
        discovery.setRelayObservations(seenByRelays.get());
        if (stunDue && !observedByManager && seenByRelays.get().isEmpty()) {
            queryStun(client.managers().get(0));
        }
        discovery.nextManagerToQuery(client.managers(), localAddresses).ifPresent(queryManager);
        Optional<NodeEndpoints> update =
                discovery.pollUpdate(localAddresses, ports(), identity.advertise() == null, self.endpoints());
        update.ifPresent(this::send);
        boolean starting = clock.instant().isBefore(startedAt.plus(STARTUP_PERIOD));
        return discovery.hasPendingUpdate(self.endpoints()) || (starting && !discovery.hasObservations());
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
            // This can happen, for example, while some managers cannot parse the request yet.
            boolean warn = e.is(ApiProblemType.NODE_IN_TWO_PLACES)
                    && (cloneWarningBackoff == null || cloneWarningBackoff.isDue(clock.nanoTime()));
            if (warn && cloneWarningBackoff == null) {
                cloneWarningBackoff = new LogMessageThrottle(clock.nanoTime());
            }
            Level level = warn ? Level.WARNING : Level.DEBUG;
            LOGGER.log(level, "Failed to report the endpoints of this node: {0}", e.getMessage());
        }
    }

    /**
     * Sends a STUN request to a manager to detect a NAT. This works before any tunnel exists. WireGuard's port cannot
     * be shared, so the result assumes that the NAT preserves port numbers, as most do.
     */
    private void queryStun(String manager) {
        InetSocketAddress server =
                new InetSocketAddress(manager.substring(0, manager.lastIndexOf(':')), StunCodec.PORT);
        try (DatagramSocket socket = new DatagramSocket()) {
            StunClient.query(socket, server, DISCOVERY_INTERVAL)
                    .filter(observed -> !isOverlay.test(observed.address()))
                    .ifPresent(observed ->
                            discovery.observe(manager, new Endpoint(observed.address(), identity.mainPort())));
        } catch (IOException | IllegalArgumentException e) {
            LOGGER.log(Level.DEBUG, "STUN request failed: {0}", e.getMessage());
        }
    }
}
