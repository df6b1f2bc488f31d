package io.wgfabric.agent.internal.wireguard;

import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Reads and configures this node's WireGuard interfaces, in the kernel or in a userspace process. The interfaces
 * outlive this process; its successor discovers them with {@link #read()}.
 *
 * <p>Not thread-safe. Every method blocks, and throws if a step times out. {@link #read()} has no side effects and
 * {@link #tearDown()} is idempotent. {@link #apply} expects changes computed from the latest {@link #read()} and can be
 * retried after a new read.
 */
public interface WireGuardBackend {

    /**
     * Returns the current state of the interfaces. External changes to interfaces, addresses and routes may take a few
     * milliseconds to appear.
     *
     * @throws NetworkConfigException if the system does not respond, or another program owns an interface with this
     *     node's name
     */
    ObservedWireGuardState read();

    /** Returns the interface state with only the given peers, which may be cheaper than {@link #read()}. */
    default ObservedWireGuardState read(Set<PublicKey> peers) {
        return read().filterPeers(peers);
    }

    /**
     * Returns the peers of this node's interfaces. It asks only WireGuard, so that nothing else on the host can hold up
     * a removal. The result may lack the interfaces' addresses and routes.
     */
    default ObservedWireGuardState readPeers() {
        return read();
    }

    /** Returns the counters of each peer of the main interface, which may be much cheaper than {@link #read()}. */
    default Map<PublicKey, PeerTraffic> traffic() {
        Map<PublicKey, PeerTraffic> traffic = new HashMap<>();
        read().main()
                .peers()
                .forEach((key, peer) -> traffic.put(key, new PeerTraffic(peer.receivedBytes(), peer.sentBytes())));
        return traffic;
    }

    /**
     * Returns the traffic counters of the main WireGuard interface. They let an idle node skip {@link #read}. Empty if
     * they are unknown or {@link #onChange} is not currently reporting changes.
     */
    default Optional<InterfaceCounters> counters() {
        return Optional.empty();
    }

    /**
     * Applies the WireGuard changes in order. Consecutive peer changes for one interface form one transaction.
     *
     * @throws NetworkConfigException if a change fails; earlier changes stay applied and later ones are skipped. If the
     *     listen port is in use, a newly created interface is deleted again.
     */
    void apply(List<WireGuardChange> changes);

    /**
     * Applies the policy routing configuration to this host; {@link RouteConfig#empty} removes it. Cheap if nothing has
     * changed. Backends that do not use the host's routing do nothing.
     *
     * @return the faults that the check found when it last ran; while there are any, it runs again every few seconds
     * @throws NetworkConfigException if the kernel rejects a change; the routing then fails closed
     */
    default List<RoutingCheck.Fault> applyRouting(RouteConfig config, RoutingCheck check) {
        return List.of();
    }

    /** Like {@link #applyRouting(RouteConfig, RoutingCheck)}, without a check. */
    default void applyRouting(RouteConfig config) {
        var unused = applyRouting(config, RoutingCheck.NONE);
    }

    /** Deletes the interfaces, if any, together with their addresses and routes. */
    void tearDown();

    /**
     * Sets the listener for changes to interfaces and host addresses. It lets the agent repair changes before its next
     * scheduled pass. Changes to peers are not reported. The listener may be called on any thread. Notifications are
     * best-effort.
     */
    default void onChange(Runnable listener) {}

    /**
     * Releases any helper resources that the backend holds. They only speed up {@link #read()}. Idempotent; the backend
     * stays usable.
     */
    default void release() {}

    /** Returns the WireGuard implementation's name and version, such as {@code kernel 1.0.0}. Thread-safe. */
    String description();
}
