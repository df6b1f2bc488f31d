package io.wgfabric.api.policy;

import io.wgfabric.api.net.PortRange;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An ACL rule that allows connections from a set of sources to ports of a set of destinations. Reply traffic needs no
 * rule of its own.
 *
 * <p>Immutable. The constructor throws {@link IllegalArgumentException} for an invalid name or an empty list of
 * ports.
 *
 * @param name identifies the rule in flow logs, explanations and errors, and has no effect on traffic: 1 to 64
 *     printable characters, unique in the policy; null for none
 * @param from the sources that may open connections; at least one
 * @param to the destinations that they may connect to; at least one
 * @param ports the allowed ports, at least one; absent for all ports and protocols
 */
public record AccessRule(
        @Nullable String name, List<PolicySelector> from, List<PolicySelector> to, Optional<List<PortRange>> ports) {
    private static final Pattern NAME = Pattern.compile("(?! )[^\\p{Cc}\\u2028-\\u202e\\u2066-\\u2069]{1,64}");

    public AccessRule {
        if (name != null && !NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("'name' must be 1 to 64 printable characters");
        }
        if (name != null && name.startsWith("#")) {
            throw new IllegalArgumentException("'name' must not start with '#', which marks the number of a rule");
        }
        from = List.copyOf(from);
        to = List.copyOf(to);
        ports = ports == null ? Optional.empty() : ports.map(List::copyOf);
        if (ports.filter(List::isEmpty).isPresent()) {
            throw new IllegalArgumentException("'ports' is empty; list the ports to allow, or remove the rule");
        }
    }

    /** Creates a rule without a name. Null stands for all ports and protocols. */
    public AccessRule(List<PolicySelector> from, List<PolicySelector> to, @Nullable List<PortRange> ports) {
        this(null, from, to, Optional.ofNullable(ports));
    }

    /** Returns whether this rule allows every port in the given range. */
    public boolean allows(PortRange range) {
        return ports.map(range::isCoveredBy).orElse(true);
    }

    @Override
    public String toString() {
        return "from " + from + " to " + to + ports.map(some -> " on " + some).orElse("");
    }
}
