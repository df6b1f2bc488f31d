package io.wgfabric.test.peer;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;

/** A call on a thread of its own. */
record Background(Thread thread, Future<?> result) {
    interface Call {
        void run() throws Exception;
    }

    static Background run(Call call) {
        var task = new FutureTask<>(() -> {
            call.run();
            return true;
        });
        var thread = new Thread(task, "test-background");
        thread.setDaemon(true);
        thread.start();
        return new Background(thread, task);
    }

    /** Returns once the call is parked or in a system call. */
    static Background blockedIn(Call call) {
        Background started = run(call);
        await().until(() ->
                Stream.of(started.thread.getStackTrace()).limit(1).anyMatch(StackTraceElement::isNativeMethod));
        return started;
    }

    void join() throws InterruptedException, ExecutionException {
        result.get();
    }

    void assertFails(Class<? extends IOException> expected) {
        assertInstanceOf(
                expected, assertThrows(ExecutionException.class, this::join).getCause());
    }
}
