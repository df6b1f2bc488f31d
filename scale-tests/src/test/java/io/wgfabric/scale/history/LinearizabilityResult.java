package io.wgfabric.scale.history;

import java.util.List;

/** The result of checking a history with {@link LinearizabilityChecker}. */
public sealed interface LinearizabilityResult<I, O> {

    /** A linearizable history and a valid order for it. Unanswered operations that it omits never took effect. */
    record Linearizable<I, O>(List<RecordedOperation<I, O>> order) implements LinearizabilityResult<I, O> {}

    /**
     * The result for a history that is not linearizable. Holds the longest valid prefix and the operations that cannot
     * extend it.
     */
    record NotLinearizable<I, O>(List<RecordedOperation<I, O>> order, List<RecordedOperation<I, O>> stuck)
            implements LinearizabilityResult<I, O> {}

    /** The linearizability check reached its step limit without a result. */
    record Inconclusive<I, O>(long steps) implements LinearizabilityResult<I, O> {}
}
