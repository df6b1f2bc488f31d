package io.wgfabric.scale.chaos;

import io.wgfabric.scale.history.LinearizabilityChecker;
import io.wgfabric.scale.history.LinearizabilityModel;
import io.wgfabric.scale.history.LinearizabilityResult;
import io.wgfabric.scale.history.OperationHistory;
import io.wgfabric.scale.history.RecordedOperation;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Checks the linearizability of each object's history separately. All objects have the same type, such as join tokens.
 * Thread-safe.
 */
final class PerObjectLinearizabilityChecker<S, I, O> {
    /**
     * The maximum number of search steps in the linearizability check of one object. A few hundred are typically
     * needed.
     */
    private static final long MAX_MODEL_STEPS = 2_000_000;

    private final String kind;
    private final LinearizabilityModel<S, I, O> model;
    private final Map<String, OperationHistory<I, O>> histories = new ConcurrentHashMap<>();

    PerObjectLinearizabilityChecker(String kind, LinearizabilityModel<S, I, O> model) {
        this.kind = kind;
        this.model = model;
    }

    void add(String key, RecordedOperation<I, O> operation) {
        histories.computeIfAbsent(key, name -> new OperationHistory<>()).add(operation);
    }

    /** The totals of one linearizability check. {@code inconclusive} counts objects that exceeded the step limit. */
    record CheckSummary(int objects, int operations, int inconclusive) {}

    /** Checks every history and passes a description of each non-linearizable one to {@code onViolation}. */
    CheckSummary check(Consumer<String> onViolation) {
        int operations = 0;
        int inconclusive = 0;
        for (Map.Entry<String, OperationHistory<I, O>> entry : histories.entrySet()) {
            List<RecordedOperation<I, O>> history = entry.getValue().operations();
            operations += history.size();
            LinearizabilityResult<I, O> result = LinearizabilityChecker.check(model, history, MAX_MODEL_STEPS);
            if (result instanceof LinearizabilityResult.NotLinearizable<I, O> failure) {
                onViolation.accept("not linearizable: " + kind + " " + entry.getKey() + "\n  linearizable prefix: "
                        + format(failure.order()) + "\n  cannot linearize any of: " + format(failure.stuck())
                        + "\n  full history: " + format(history));
            } else if (result instanceof LinearizabilityResult.Inconclusive<I, O>) {
                inconclusive++;
            }
        }
        return new CheckSummary(histories.size(), operations, inconclusive);
    }

    private String format(List<RecordedOperation<I, O>> operations) {
        return operations.stream().map(operation -> "\n    " + operation).collect(Collectors.joining());
    }
}
