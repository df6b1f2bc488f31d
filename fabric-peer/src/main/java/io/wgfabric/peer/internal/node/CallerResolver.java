package io.wgfabric.peer.internal.node;

import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.wire.CallerResponse.CallingNode;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Identifies the node behind a source address, which WireGuard has authenticated. The signed netmap decides who owns the
 * address. The managers add what it omits: the tags that no rule names and, on a spoke, the other spokes. Thread-safe.
 */
final class CallerResolver {
    private final AddressOwners owners;
    private final CallerCache cache;

    CallerResolver(AddressOwners owners, CallerCache cache) {
        this.owners = owners;
        this.cache = cache;
    }

    /** @param opened when the connection was opened; a node that got the address later is not its caller */
    Optional<CallingNode> resolve(Netmap netmap, Address address, Instant opened) {
        Optional<Member> owner = owners.ownerSince(address, opened);
        if (owner.isPresent()) {
            Optional<CallerCache.Answer> answer = cache.get(address, netmap.revision());
            return answer.isEmpty()
                    ? owner.map(CallerResolver::unconfirmed)
                    : answer.map(CallerCache.Answer::node)
                            .filter(node -> node.id().equals(owner.get().id()));
        }
        return mayBeAnotherSpoke(netmap, address)
                ? cache.get(address, netmap.revision())
                        .filter(answer -> !opened.isBefore(answer.joined()))
                        .map(CallerCache.Answer::node)
                : Optional.empty();
    }

    private static CallingNode unconfirmed(Member member) {
        return new CallingNode(
                member.id(),
                member.name(),
                false,
                List.copyOf(member.flowEndpoint().tags()));
    }

    private static boolean mayBeAnotherSpoke(Netmap netmap, Address address) {
        return netmap.spoke() != null
                && !netmap.isOverlayAddress(address)
                && netmap.pools().stream().anyMatch(pool -> pool.contains(address));
    }
}
