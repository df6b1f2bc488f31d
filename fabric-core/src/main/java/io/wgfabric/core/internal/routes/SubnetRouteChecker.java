package io.wgfabric.core.internal.routes;

import static io.wgfabric.core.internal.state.CommandHandlerResult.rejected;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.dns.DnsUpstream;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.net.AddressRanges;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.state.CommandHandlerResult;
import io.wgfabric.core.internal.state.PermissionChecker;
import io.wgfabric.core.internal.state.StateTransaction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks a new subnet route by the traffic that it would attract. Nodes install an approved route by default, whereas a
 * default route is used only by the nodes that select its exit node.
 */
final class SubnetRouteChecker {
    // A public range with a shorter prefix is a slice of the default route, not the network of one organization.
    private static final int MIN_PUBLIC_LENGTH_V4 = 8;
    private static final int MIN_PUBLIC_LENGTH_V6 = 16;

    private SubnetRouteChecker() {}

    /** Returns a rejection if no caller may advertise or approve the route, otherwise null. */
    static @Nullable CommandHandlerResult checkRange(Object subject, Prefix route) {
        if (isExempt(route)) {
            return null;
        }
        if (!AddressRanges.isPrivate(route)
                && route.length() < (route.isV4() ? MIN_PUBLIC_LENGTH_V4 : MIN_PUBLIC_LENGTH_V6)) {
            return rejected(subject, ProblemType.INVALID, MessageCode.ROUTE_DIVERTS_INTERNET, route);
        }
        return Stream.concat(
                        AddressRanges.NON_ROUTABLE.stream().filter(route::overlaps),
                        AddressRanges.METADATA.stream().filter(range -> range.contains(route)))
                .findFirst()
                .map(range ->
                        rejected(subject, ProblemType.INVALID, MessageCode.ROUTE_OVERLAPS_LOCAL_RANGE, route, range))
                .orElse(null);
    }

    /** Returns a rejection if the caller may not approve the route, otherwise null. */
    static @Nullable CommandHandlerResult checkApproval(StateTransaction tx, Node router, Prefix route) {
        CommandHandlerResult rejection = checkRange(router.id(), route);
        if (rejection != null || isExempt(route) || PermissionChecker.isAdmin(tx)) {
            return rejection;
        }
        Message destination = protectedDestination(tx, router, route);
        return destination == null
                ? null
                : rejected(router.id(), ProblemType.NOT_ALLOWED, MessageCode.ROUTE_NEEDS_ADMIN, route, destination);
    }

    private static boolean isExempt(Prefix route) {
        return route.length() == 0;
    }

    private static @Nullable Message protectedDestination(StateTransaction tx, Node router, Prefix route) {
        if (!AddressRanges.isPrivate(route)) {
            return MessageCode.DESTINATION_PUBLIC.with();
        }
        if (AddressRanges.METADATA.stream().anyMatch(route::overlaps)) {
            return MessageCode.DESTINATION_METADATA.with();
        }
        for (DnsUpstream upstream : tx.requireCluster().dns().upstreams()) {
            if (upstream.servers().stream().anyMatch(server -> route.contains(server.address()))) {
                return MessageCode.DESTINATION_DNS_SERVER.with(upstream.domain());
            }
        }
        // A router, and its standby, normally has an address in the subnet that it advertises.
        boolean attached = underlayAddresses(router).anyMatch(route::contains);
        return tx.nodes().values().stream()
                .filter(node -> !node.isPending()
                        && !(attached && node.routing().advertised().contains(route)))
                .filter(node -> underlayAddresses(node).anyMatch(route::contains))
                .findFirst()
                .map(node -> MessageCode.DESTINATION_UNDERLAY.with(node.name()))
                .orElse(null);
    }

    private static Stream<Address> underlayAddresses(Node node) {
        return Stream.concat(
                node.endpoints().addresses().stream(),
                Stream.ofNullable(node.endpoints().reflexive())
                        .map(candidate -> candidate.endpoint().address()));
    }
}
