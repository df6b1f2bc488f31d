package io.wgfabric.peer.internal.node;

import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Tracks which member of the netmap has each address, and since when no other node can send from it. Thread-safe. */
final class AddressOwners {
    private record Owner(Member member, Instant since) {}

    private final Map<Address, Owner> owners = new HashMap<>();
    /** The addresses that WireGuard may still accept from a previous owner. */
    private final Set<Address> changing = new HashSet<>();

    private @Nullable Netmap current;

    /**
     * Call this before WireGuard learns of the netmap's members.
     *
     * @return the addresses that have lost their node. One that a spoke no longer sees may still be behind its hub.
     */
    synchronized Set<Address> beforeApply(Netmap netmap, Instant now) {
        Set<Address> departed = new HashSet<>();
        boolean hadHiddenNodes = current != null && current.spoke() != null;
        Map<Address, Owner> previous = new HashMap<>(owners);
        current = netmap;
        owners.clear();
        for (Member member : netmap.members()) {
            for (Address address : member.addresses()) {
                Owner old = previous.remove(address);
                boolean isSame = old != null && old.member().id().equals(member.id());
                owners.put(address, new Owner(member, old != null && isSame ? old.since() : now));
                if (!isSame && (old != null || hadHiddenNodes)) {
                    changing.add(address);
                }
                if (!isSame && old != null) {
                    departed.add(address);
                }
            }
        }
        changing.addAll(previous.keySet());
        if (netmap.spoke() == null) {
            departed.addAll(previous.keySet());
        }
        return departed;
    }

    /** Call this once WireGuard knows only the netmap's members. */
    synchronized void afterApply(Instant now) {
        changing.forEach(address -> owners.computeIfPresent(address, (key, owner) -> new Owner(owner.member(), now)));
        changing.clear();
    }

    /** Returns the member that has had an address from the given time until now. */
    synchronized Optional<Member> ownerSince(Address address, Instant time) {
        return Optional.ofNullable(owners.get(address))
                .filter(owner -> !changing.contains(address) && !time.isBefore(owner.since()))
                .map(Owner::member);
    }
}
