package io.wgfabric.scale.history;

import static io.wgfabric.scale.history.LinearizabilityModel.matches;

import org.jspecify.annotations.Nullable;

/**
 * A linearizability model of one IP address lease. At most one node holds the address, and a released address is not
 * reused.
 */
public final class IpamLinearizabilityModel
        implements LinearizabilityModel<
                IpamLinearizabilityModel.Lease, IpamLinearizabilityModel.Request, IpamLinearizabilityModel.Response> {

    /**
     * The allocation state of one address. {@code holder} is the node that holds it, if any. {@code coolingDown} means
     * that it was released and cannot be reused yet.
     */
    public record Lease(@Nullable String holder, boolean coolingDown) {}

    public sealed interface Request {}

    /** A request to lease the modeled IP address to a node. Idempotent for the current holder. */
    public record Acquire(String holder) implements Request {}

    public record Release(String holder) implements Request {}

    public record Read() implements Request {}

    public sealed interface Response {}

    public record Ok() implements Response {}

    public record Rejection() implements Response {}

    public record CurrentHolder(@Nullable String holder) implements Response {}

    @Override
    public Lease initial() {
        return new Lease(null, false);
    }

    @Override
    public @Nullable Lease step(Lease lease, Request input, @Nullable Response output) {
        if (input instanceof Acquire acquire) {
            boolean free = lease.holder() == null && !lease.coolingDown();
            boolean succeeds = free || acquire.holder().equals(lease.holder());
            return matches(output, succeeds ? new Ok() : new Rejection())
                    ? (free ? new Lease(acquire.holder(), false) : lease)
                    : null;
        }
        if (input instanceof Release release) {
            boolean succeeds = release.holder().equals(lease.holder());
            return matches(output, succeeds ? new Ok() : new Rejection())
                    ? (succeeds ? new Lease(null, true) : lease)
                    : null;
        }
        return matches(output, new CurrentHolder(lease.holder())) ? lease : null;
    }
}
