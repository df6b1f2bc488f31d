package io.wgfabric.core.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class TogetherTest {
    @Test
    void tasksOfWorkThatWaitedTogetherRunAfterAllOfIt_andLaterWorkDoesNotDelayThem() {
        Queue<Runnable> workers = new ArrayDeque<>();
        Together together = new Together(workers::add);
        List<String> done = new ArrayList<>();
        Consumer<String> join = name -> workers.add(() -> {
            done.add("prepare " + name);
            together.execute(() -> done.add("append " + name));
        });

        join.accept("a");
        join.accept("b");
        workers.remove().run();
        join.accept("c");
        while (!workers.isEmpty()) {
            workers.remove().run();
        }

        assertEquals(List.of("prepare a", "prepare b", "append a", "append b", "prepare c", "append c"), done);
    }
}
