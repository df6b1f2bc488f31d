package io.wgfabric.api.policy;

import io.wgfabric.api.net.PortRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An ACL rule that allows connections from a set of sources to ports of a set of destinations. Reply traffic needs no
 * rule of its own. Immutable.
 *
 * @param ports the allowed ports; null or empty for all ports and protocols
 */
public record AccessRule(
        List<PolicySelector> from,
        List<PolicySelector> to,
        @Nullable List<PortRange> ports) {
    public AccessRule {
        from = List.copyOf(from);
        to = List.copyOf(to);
        // Normalize "all ports" to null so that equal rules serialize to equal bytes.
        ports = ports == null || ports.isEmpty() ? null : List.copyOf(ports);
    }

    /** Returns whether this rule allows every port in the given range. */
    public boolean allows(PortRange range) {
        return ports == null || range.isCoveredBy(ports);
    }

    @Override
    public String toString() {
        return "from " + from + " to " + to + (ports == null ? "" : " on " + ports);
    }
}
