package io.wgfabric.simulation.history;

import java.util.List;

/** The result of a {@link Checker} for a history. */
public sealed interface CheckResult<I, O> {

    /**
     * The operations could have happened one at a time.
     *
     * @param order the order in which they could; an indeterminate operation that is not in it never took effect
     */
    record Linearizable<I, O>(List<Operation<I, O>> order) implements CheckResult<I, O> {}

    /**
     * The operations could not have happened one at a time.
     *
     * @param order the longest beginning that was possible
     * @param stuck the operations of which one would have had to be next, and none could be
     */
    record Violated<I, O>(List<Operation<I, O>> order, List<Operation<I, O>> stuck) implements CheckResult<I, O> {}

    /** The budget ended before there was a result. */
    record Undecided<I, O>(long steps) implements CheckResult<I, O> {}
}
