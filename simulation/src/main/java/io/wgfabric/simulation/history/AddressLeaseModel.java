package io.wgfabric.simulation.history;

import org.jspecify.annotations.Nullable;

/**
 * A sequential model of an address lease. At most one node holds the address, and a released address stays in
 * cool-down.
 */
public final class AddressLeaseModel
        implements SequentialModel<AddressLeaseModel.Lease, AddressLeaseModel.Request, AddressLeaseModel.Response> {

    /**
     * The state of the lease.
     *
     * @param holder the node that holds the address, or null if none does
     */
    public record Lease(@Nullable String holder, boolean coolingDown) {}

    /** An operation on the lease. */
    public sealed interface Request {}

    /** Acquires the address. It is idempotent for the current holder. */
    public record Acquire(String holder) implements Request {}

    public record Release(String holder) implements Request {}

    public record Read() implements Request {}

    /** The response to a lease operation. */
    public sealed interface Response {}

    public record Ok() implements Response {}

    /**
     * The response to a rejected lease operation. The address is held by another node, is in cool-down, or was released
     * by a node that does not hold it.
     */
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

    private static boolean matches(@Nullable Response actual, Response expected) {
        return actual == null || actual.equals(expected);
    }
}
