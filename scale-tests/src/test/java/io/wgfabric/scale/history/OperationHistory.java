package io.wgfabric.scale.history;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** An unordered record of the operations that concurrent client processes observed. Thread-safe. */
public final class OperationHistory<I, O> {
    private final List<RecordedOperation<I, O>> operations = new ArrayList<>();

    public synchronized void add(RecordedOperation<I, O> operation) {
        operations.add(operation);
    }

    public synchronized List<RecordedOperation<I, O>> operations() {
        return List.copyOf(operations);
    }

    /**
     * Groups the operations by key. Independent keys can be checked separately, because a history is linearizable if
     * and only if each object's subhistory is (Herlihy and Wing 1990, theorem 1).
     */
    public <K> Map<K, List<RecordedOperation<I, O>>> partition(Function<? super I, ? extends K> key) {
        Map<K, List<RecordedOperation<I, O>>> partitions = new LinkedHashMap<>();
        for (RecordedOperation<I, O> operation : operations()) {
            partitions
                    .computeIfAbsent(key.apply(operation.input()), k -> new ArrayList<>())
                    .add(operation);
        }
        return partitions;
    }
}
