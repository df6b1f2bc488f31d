package io.wgfabric.agent.internal.underlay;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.storage.FileErrors;
import io.wgfabric.protocol.internal.storage.NodeDataDirectory;
import io.wgfabric.protocol.internal.storage.NodeDataFileName;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the subnet routes whose network this host is inside of, so that it keeps its ordinary access to them. An address
 * in the range proves nothing, because a laptop in a café can have one by accident. The proof is a tunnel that reaches
 * the subnet's router at an address in the range. It holds until the host's addresses change or a later test fails,
 * also across restarts and while the router is down. Confined to the reconcile thread.
 */
public final class RoutedNetworkLocator {
    private static final Logger LOGGER = System.getLogger(RoutedNetworkLocator.class.getName());

    /** A pair may start on a relay, and the path report lags behind by up to one resync. */
    private static final int PINGS_PER_TEST = 15;

    private static final Duration PING_INTERVAL = Duration.ofSeconds(1);

    /** A host may move to another network that gives it the same address, and a pair may leave its relay late. */
    private static final Duration RETEST_INTERVAL = Duration.ofMinutes(10);

    /** A subnet route, and this host's addresses in its range. */
    public record Location(Prefix route, List<Address> addresses) {}

    /**
     * What the node remembers across restarts.
     *
     * @param inside the locations at which the host has reached the route's router
     * @param awaitingRouter the locations at which the host was when their route was approved, and that have had no router
     *     since
     */
    public record Memory(List<Location> inside, List<Location> awaitingRouter) {
        static final Memory EMPTY = new Memory(List.of(), List.of());
    }

    /** The tunnels, as seen from a test's own thread. */
    public interface Tunnels {
        boolean ping(Address address);

        /** Returns the address at which a node is reached, if the path to it is direct. */
        Optional<Address> directAddress(NodeId node);
    }

    private final NodeDataDirectory files;

    /** When the test of each location was started, by {@link System#nanoTime}. */
    private final Map<Location, Long> tested = new ConcurrentHashMap<>();

    private final Map<Location, Boolean> results = new ConcurrentHashMap<>();

    private Memory memory;

    /** The routes of the previous update, or null before the first. */
    private @Nullable List<Prefix> previousRoutes;

    public RoutedNetworkLocator(NodeDataDirectory files) {
        this.files = files;
        memory = load(files);
    }

    private static Memory load(NodeDataDirectory files) {
        try {
            return files.readIfExists(NodeDataFileName.ROUTED_NETWORKS, Memory.class)
                    .orElse(Memory.EMPTY);
        } catch (IOException e) {
            LOGGER.log(Level.WARNING, "Cannot read which routed networks this host is in: {0}", FileErrors.describe(e));
            return Memory.EMPTY;
        }
    }

    /**
     * Takes in the results of tests, and starts one for each new location.
     *
     * @param onResult called on another thread when this method should run again
     */
    public void update(Netmap netmap, Member self, List<Address> addresses, Tunnels tunnels, Runnable onResult) {
        List<Location> locations = locations(netmap, self, addresses);
        List<Prefix> withoutRouter = Objects.requireNonNullElse(netmap.hiddenRoutes(), List.of());
        long now = System.nanoTime();
        tested.keySet().retainAll(locations);
        tested.values().removeIf(start -> now - start > RETEST_INTERVAL.toNanos());
        results.keySet().retainAll(locations);
        remember(new Memory(
                locations.stream()
                        .filter(location ->
                                results.getOrDefault(location, memory.inside().contains(location)))
                        .toList(),
                locations.stream()
                        .filter(location -> withoutRouter.contains(location.route()))
                        .filter(location -> memory.awaitingRouter().contains(location) || isNew(location.route()))
                        .toList()));
        previousRoutes = netmap.subnetsOfOthers(self);
        for (Location location : locations) {
            netmap.agents().stream()
                    .filter(router ->
                            router.subnetRoutes().contains(location.route()) && netmap.hasTunnel(self, router))
                    .filter(router -> router.endpoints().addresses().stream().anyMatch(location.route()::contains))
                    .findFirst()
                    .filter(_ -> tested.putIfAbsent(location, now) == null)
                    .ifPresent(router -> Thread.ofVirtual()
                            .name("fabric-locate")
                            .start(() -> test(location, router, locations, tunnels, onResult)));
        }
    }

    private boolean isNew(Prefix route) {
        return previousRoutes != null && !previousRoutes.contains(route);
    }

    private static List<Location> locations(Netmap netmap, Member self, List<Address> addresses) {
        return netmap.subnetsOfOthers(self).stream()
                .map(route -> new Location(
                        route,
                        addresses.stream().filter(route::contains).sorted().toList()))
                .filter(location -> !location.addresses().isEmpty())
                .toList();
    }

    /** In a dual-stack network, the path may use the router's range of the other address family. */
    private void test(Location location, Member router, List<Location> all, Tunnels tunnels, Runnable onResult) {
        List<Prefix> ranges = all.stream()
                .map(Location::route)
                .filter(router.subnetRoutes()::contains)
                .toList();
        boolean isAnswered = false;
        boolean isInside = false;
        for (int ping = 0; ping < PINGS_PER_TEST && !isInside && tested.containsKey(location); ping++) {
            isAnswered = tunnels.ping(router.addresses().getFirst());
            isInside = isAnswered
                    && tunnels.directAddress(router.id())
                            .filter(address -> ranges.stream().anyMatch(range -> range.contains(address)))
                            .isPresent();
            LockSupport.parkNanos(isInside ? 0 : PING_INTERVAL.toNanos());
        }
        if (isAnswered) {
            results.put(location, isInside);
            onResult.run();
        } else {
            // The next full pass tries again.
            tested.remove(location);
        }
    }

    private void remember(Memory next) {
        if (next.equals(memory)) {
            return;
        }
        next.inside().stream()
                .filter(location -> !memory.inside().contains(location))
                .forEach(location -> LOGGER.log(
                        Level.INFO,
                        "This host is inside the routed network {0}, and reaches it without the tunnel",
                        location.route()));
        memory = next;
        try {
            files.write(NodeDataFileName.ROUTED_NETWORKS, next);
        } catch (IOException e) {
            LOGGER.log(
                    Level.WARNING, "Cannot store which routed networks this host is in: {0}", FileErrors.describe(e));
        }
    }

    /**
     * Returns the ranges that this host reaches without the overlay. They exclude the pools and more specific routes. A
     * route that is approved before its first router joins changes nothing for a host that is already in its range, unless
     * DNS queries would then leave unencrypted.
     */
    public List<Prefix> localRanges(Netmap netmap, Member self, List<Address> addresses) {
        List<Prefix> routed = Stream.concat(netmap.subnetsOfOthers(self).stream(), netmap.pools().stream())
                .toList();
        return locations(netmap, self, addresses).stream()
                .filter(location -> memory.inside().contains(location) || awaitsFirstRouter(location, netmap))
                .map(Location::route)
                .flatMap(route -> route
                        .minus(routed.stream()
                                .filter(other -> other.length() > route.length() && route.contains(other))
                                .toList())
                        .stream())
                .toList();
    }

    private boolean awaitsFirstRouter(Location location, Netmap netmap) {
        return memory.awaitingRouter().contains(location)
                && netmap.dnsOrDefault().upstreams().stream()
                        .flatMap(upstream -> upstream.servers().stream())
                        .noneMatch(server -> location.route().contains(server.address()));
    }
}
