package io.wgfabric.cli;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A TCP proxy that simulates a busy manager: it accepts connections immediately but forwards them only after a delay.
 */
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

    /** Returns the number of accepted connections. */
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
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            in.transferTo(out);
        } catch (IOException closed) {
            // One side closed its connection, which closes the other too.
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
