package io.wgfabric.core.access;

import io.wgfabric.api.PortRange;
import io.wgfabric.api.Prefix;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The packets that one node lets in by one rule of an access policy.
 *
 * @param from the source addresses, in their order
 * @param to the networks behind the node, a /0 for the internet; null for the node itself
 * @param ports null for all ports and protocols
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
