package io.wgfabric.core.internal.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class BatchingExecutorTest {
    @Test
    void runsBatchAfterQueuedWorkButBeforeLaterWork() {
        Queue<Runnable> workers = new ArrayDeque<>();
        BatchingExecutor executor = new BatchingExecutor(workers::add);
        List<String> executed = new ArrayList<>();
        Consumer<String> join = name -> workers.add(() -> {
            executed.add("prepare " + name);
            executor.execute(() -> executed.add("append " + name));
        });

        join.accept("a");
        join.accept("b");
        workers.remove().run();
        join.accept("c");
        while (!workers.isEmpty()) {
            workers.remove().run();
        }

        assertEquals(List.of("prepare a", "prepare b", "append a", "append b", "prepare c", "append c"), executed);
    }
}
