package io.wgfabric.scale.history;

import java.util.ArrayList;
import java.util.List;

/** A linearizability checker that tries every order. It is slow but simple enough to serve as a test oracle. */
final class BruteForceLinearizabilityChecker {
    private BruteForceLinearizabilityChecker() {}

    static <S, I, O> boolean isLinearizable(
            LinearizabilityModel<S, I, O> model, List<RecordedOperation<I, O>> history) {
        return search(model, model.initial(), history);
    }

    private static <S, I, O> boolean search(
            LinearizabilityModel<S, I, O> model, S state, List<RecordedOperation<I, O>> remaining) {
        if (remaining.stream().allMatch(RecordedOperation::isIndeterminate)) {
            return true;
        }
        long firstReturn =
                remaining.stream().mapToLong(RecordedOperation::returned).min().orElse(RecordedOperation.NEVER);
        for (RecordedOperation<I, O> next : remaining) {
            // An operation cannot precede one that returned before it was invoked.
            if (next.invoked() > firstReturn) {
                continue;
            }
            S nextState = model.step(state, next.input(), next.output());
            if (nextState != null) {
                List<RecordedOperation<I, O>> others = new ArrayList<>(remaining);
                others.remove(next);
                if (search(model, nextState, others)) {
                    return true;
                }
            }
        }
        return false;
    }
}
