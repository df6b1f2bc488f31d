package io.wgfabric.cli;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** A TCP proxy that simulates a busy manager by forwarding each connection only after a delay. */
final class DelayingProxy implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final ScheduledExecutorService scheduler =
            Executors.newScheduledThreadPool(1, DelayingProxy::newDaemonThread);
    private final Executor pumps = task -> newDaemonThread(task).start();
    private final int targetPort;
    private final Duration delay;
    private final AtomicInteger connections = new AtomicInteger();

    DelayingProxy(int targetPort, Duration delay) throws IOException {
        this.targetPort = targetPort;
        this.delay = delay;
        pumps.execute(this::accept);
    }

    private static Thread newDaemonThread(Runnable task) {
        Thread thread = new Thread(task, "delaying-proxy");
        thread.setDaemon(true);
        return thread;
    }

    int port() {
        return listener.getLocalPort();
    }

    int connections() {
        return connections.get();
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listener.accept();
                connections.incrementAndGet();
                var unused = scheduler.schedule(() -> connectToTarget(client), delay.toMillis(), TimeUnit.MILLISECONDS);
            }
        } catch (IOException closed) {
            scheduler.shutdownNow();
        }
    }

    private void connectToTarget(Socket client) {
        try {
            Socket target = new Socket(InetAddress.getLoopbackAddress(), targetPort);
            pumps.execute(() -> pump(client, target));
            pumps.execute(() -> pump(target, client));
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void pump(Socket from, Socket to) {
        try (from;
                to) {
            from.getInputStream().transferTo(to.getOutputStream());
        } catch (IOException closed) {
            // One side closed its connection, which closes the other too.
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
