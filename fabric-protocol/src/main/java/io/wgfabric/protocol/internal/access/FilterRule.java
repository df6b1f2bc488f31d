package io.wgfabric.protocol.internal.access;

import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An allow rule in one node's packet filter, compiled from a rule of the access policy.
 *
 * @param from the source prefixes, sorted
 * @param to the destinations to which the node sends or forwards, with /0 for the internet; null for the node itself
 * @param ports the allowed ports; null for all ports and protocols
 */
public record FilterRule(
        List<Prefix> from,
        @Nullable List<Prefix> to,
        @Nullable List<PortRange> ports) {
    public FilterRule {
        from = List.copyOf(from);
        to = to == null ? null : List.copyOf(to);
        ports = ports == null ? null : List.copyOf(ports);
    }
}
