package io.wgfabric.agent;

import io.wgfabric.agent.wireguard.ActualNetwork;
import io.wgfabric.agent.wireguard.Change;
import io.wgfabric.api.Address;
import io.wgfabric.api.NodeId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Notices that this machine has other addresses than before, or a manager has. Other nodes notice it only when a packet
 * comes from the new address, so for a while this node sends some to all nodes with which it has a session: more than
 * once, since a new address often comes before the route to use it. Pure; one thread uses it.
 */
final class Relocation {
    private static final Duration WHILE = Duration.ofSeconds(5);
    static final Duration PAUSE = Duration.ofMillis(500);

    private @Nullable Set<Address> addresses;
    private Map<NodeId, Address> managers = Map.of();
    private Instant until = Instant.MIN;

    /**
     * Whether an address has changed since the last look.
     *
     * @param found this machine's addresses, without the fabric's own
     * @param seen the addresses from which the managers' WireGuard was last heard
     */
    boolean look(Set<Address> found, Map<NodeId, Address> seen, Instant now) {
        boolean moved = (addresses != null && !found.equals(addresses)) || hasMoved(seen);
        addresses = found;
        managers = seen;
        if (moved) {
            until = now.plus(WHILE);
        }
        return moved;
    }

    /** Whether one of these managers is heard from another address than at the last {@link #look}. */
    boolean hasMoved(Map<NodeId, Address> seen) {
        return seen.entrySet().stream()
                .anyMatch(manager -> !managers.getOrDefault(manager.getKey(), manager.getValue())
                        .equals(manager.getValue()));
    }

    /**
     * Returns changes that make WireGuard forget the address from which it sent: that of Debian 12
     * ({@code wireguard-go} 0.0.20220316) keeps using it for a quarter of a minute though it is gone, and sends
     * nothing. Each peer gets the endpoint that it has.
     */
    static List<Change> afresh(ActualNetwork actual) {
        return Stream.of(ActualNetwork.MAIN, ActualNetwork.SPARE)
                .flatMap(plane -> actual.plane(plane).peers().entrySet().stream()
                        .flatMap(peer -> Stream.ofNullable(peer.getValue().endpoint())
                                .<Change>map(endpoint -> new Change.SetEndpoint(plane, peer.getKey(), endpoint))))
                .toList();
    }

    boolean isUnderWay(Instant now) {
        return now.isBefore(until);
    }
}
