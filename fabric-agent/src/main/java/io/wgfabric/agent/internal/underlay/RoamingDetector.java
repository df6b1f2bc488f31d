package io.wgfabric.agent.internal.underlay;

import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.system.HostAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects that the address of this host or of a manager has changed. Peers learn a new address only from a packet sent
 * from it, so a manager then sends announcements to all of them. They are repeated for a short period,
 * because a new address often appears before its route.
 *
 * <p>A host that replaces a temporary IPv6 address has not moved, and its connections keep working. Only the removal of
 * the old address, days later, affects those that still use it. Not thread-safe.
 */
public final class RoamingDetector {
    private static final Duration ANNOUNCE_PERIOD = Duration.ofSeconds(5);
    public static final Duration ANNOUNCE_INTERVAL = Duration.ofMillis(500);

    private final Supplier<Set<Address>> sourceLookup;

    /** The addresses that the connections to the managers may use. */
    private Set<HostAddress> sources = Set.of();

    private @Nullable List<HostAddress> addresses;
    private Map<NodeId, Address> managers = new HashMap<>();
    private Instant announceUntil = Instant.MIN;

    /** What a change of addresses affects. */
    public enum Change {
        NONE,
        /** Only the endpoints that this node advertises, as when it replaces a temporary address. */
        ENDPOINTS,
        /** The paths to peers, as when a second network appears. Connections to the managers stay usable. */
        PEER_PATHS,
        /** Those paths, and the connections to the managers. */
        MANAGER_CONNECTIONS
    }

    /** @param sourceLookup returns the local addresses from which this host now reaches the managers; empty if unknown */
    public RoamingDetector(Supplier<Set<Address>> sourceLookup) {
        this.sourceLookup = sourceLookup;
    }

    /** Records the current underlay addresses of this host and the managers. */
    public Change update(List<HostAddress> localAddresses, Map<NodeId, Address> managerAddresses, Instant now) {
        boolean managerMoved = hasManagerMoved(managerAddresses);
        boolean hostMoved = addresses != null
                && (!stable(localAddresses).equals(stable(addresses)) || isAnyRemoved(addresses, localAddresses));
        Set<Address> routed = sourceLookup.get();
        Set<HostAddress> previous = sources;
        sources = localAddresses.stream()
                .filter(own -> routed.contains(own.address()))
                .collect(Collectors.toCollection(HashSet::new));
        boolean sourceChanged = (hostMoved || isAnnouncing(now))
                && (!ranges(sources).equals(ranges(previous)) || isAnyRemoved(previous, localAddresses));
        boolean changed = addresses != null && !Set.copyOf(addresses).equals(Set.copyOf(localAddresses));
        addresses = localAddresses;
        managers = new HashMap<>(managerAddresses);
        if (managerMoved || sourceChanged || (hostMoved && sources.isEmpty())) {
            announceUntil = now.plus(ANNOUNCE_PERIOD);
            return Change.MANAGER_CONNECTIONS;
        }
        // Connections keep the address with which they were opened, even if the route changes.
        sources.addAll(previous);
        if (hostMoved) {
            announceUntil = now.plus(ANNOUNCE_PERIOD);
            return Change.PEER_PATHS;
        }
        return changed ? Change.ENDPOINTS : Change.NONE;
    }

    private static Set<Address> stable(List<HostAddress> addresses) {
        return addresses.stream()
                .filter(HostAddress::isStable)
                .map(HostAddress::address)
                .collect(Collectors.toSet());
    }

    private static Set<Prefix> ranges(Set<HostAddress> addresses) {
        return addresses.stream().map(HostAddress::range).collect(Collectors.toSet());
    }

    private static boolean isAnyRemoved(Collection<HostAddress> before, List<HostAddress> after) {
        Set<Address> remaining = after.stream().map(HostAddress::address).collect(Collectors.toSet());
        return before.stream().anyMatch(own -> !remaining.contains(own.address()));
    }

    /** Records the addresses of the managers that had none in the last {@link #update}, because their tunnels were idle. */
    public void addManagers(Map<NodeId, Address> managerAddresses) {
        managerAddresses.forEach(managers::putIfAbsent);
    }

    /** Returns whether the address of any of these managers has changed since the last {@link #update}. */
    public boolean hasManagerMoved(Map<NodeId, Address> managerAddresses) {
        return managerAddresses.entrySet().stream()
                .anyMatch(manager -> !managers.getOrDefault(manager.getKey(), manager.getValue())
                        .equals(manager.getValue()));
    }

    /**
     * Returns changes that clear WireGuard's cached source addresses. Each change sets a peer's endpoint to its current
     * value. Without them, {@code wireguard-go} 0.0.20220316 (Debian 12) keeps using a removed address for about 15 s
     * and sends nothing.
     */
    public static List<WireGuardChange> resetEndpoints(ObservedWireGuardState actual) {
        return Stream.of(ObservedWireGuardState.MAIN, ObservedWireGuardState.SPARE)
                .flatMap(slot -> actual.slot(slot).peers().entrySet().stream()
                        .flatMap(peer -> Stream.ofNullable(peer.getValue().endpoint())
                                .<WireGuardChange>map(
                                        endpoint -> new WireGuardChange.SetEndpoint(slot, peer.getKey(), endpoint))))
                .toList();
    }

    public boolean isAnnouncing(Instant now) {
        return now.isBefore(announceUntil);
    }
}
