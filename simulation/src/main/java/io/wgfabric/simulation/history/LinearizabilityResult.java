package io.wgfabric.simulation.history;

import java.util.List;

/** The result of checking a history with {@link LinearizabilityChecker}. */
public sealed interface LinearizabilityResult<I, O> {

    /**
     * The history is linearizable.
     *
     * @param order a valid linearization; indeterminate operations that it omits never took effect
     */
    record Linearizable<I, O>(List<Operation<I, O>> order) implements LinearizabilityResult<I, O> {}

    /**
     * The history is not linearizable.
     *
     * @param order the longest linearizable prefix
     * @param stuck the candidates for the next operation, none of which the model allows
     */
    record NotLinearizable<I, O>(List<Operation<I, O>> order, List<Operation<I, O>> stuck)
            implements LinearizabilityResult<I, O> {}

    /** The search exhausted its step budget without a result. */
    record Inconclusive<I, O>(long steps) implements LinearizabilityResult<I, O> {}
}
