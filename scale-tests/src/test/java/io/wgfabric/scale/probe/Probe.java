package io.wgfabric.scale.probe;

import io.wgfabric.simulation.internal.machine.Await;
import java.io.Closeable;
import java.io.IOException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Sends and observes traffic on a test host, under the control of a {@link ProbeClient}. A subclass is public, and has a
 * public constructor that takes the {@link ProbeSockets}.
 */
public abstract class Probe implements Closeable {
    protected final ProbeSockets sockets;
    private final Queue<Closeable> resources = new ConcurrentLinkedQueue<>();
    private final Queue<Thread> threads = new ConcurrentLinkedQueue<>();

    protected interface SocketTask {
        void run() throws IOException;
    }

    protected Probe(ProbeSockets sockets) {
        this.sockets = sockets;
    }

    /** Executes a command, and returns one line. */
    protected abstract String execute(String[] words) throws IOException;

    /** Registers a resource for {@link #close}. */
    protected final <T extends Closeable> T own(T resource) {
        resources.add(resource);
        return resource;
    }

    /** Runs a task in the background. It must end when the probe's resources are closed. */
    protected final Thread start(SocketTask task) {
        Thread thread = new Thread(() -> {
            try {
                task.run();
            } catch (IOException e) {
                // The socket was closed, refused or reset. The test sees that its data does not arrive.
            }
        });
        thread.start();
        threads.add(thread);
        return thread;
    }

    protected static void join(Thread thread) {
        Await.until("a probe's task to end", () -> !thread.isAlive());
    }

    /** Closes the resources and waits for the tasks, because a blocked call keeps its port bound. */
    @Override
    public final void close() throws IOException {
        while (!threads.isEmpty() || !resources.isEmpty()) {
            if (resources.isEmpty()) {
                join(threads.remove());
            } else {
                resources.remove().close();
            }
        }
    }
}
