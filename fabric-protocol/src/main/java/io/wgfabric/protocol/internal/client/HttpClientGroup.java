package io.wgfabric.protocol.internal.client;

import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Sends requests through JDK HTTP clients, and stops those clients together. Left alone, a client keeps its thread and
 * connections until it is garbage collected. Thread-safe.
 */
final class HttpClientGroup {
    private static final Logger LOGGER = System.getLogger(HttpClientGroup.class.getName());

    private final Set<HttpClient> clients = Collections.newSetFromMap(new WeakHashMap<>());
    private final Set<Closeable> bodies = Collections.newSetFromMap(new WeakHashMap<>());
    private final Queue<CompletableFuture<?>> exchanges = new ConcurrentLinkedQueue<>();
    private int activeCalls;
    private boolean closed;

    <T> HttpResponse<T> send(HttpClient client, HttpRequest request, BodyHandler<T> handler)
            throws IOException, InterruptedException {
        try {
            enter(client);
            HttpResponse<T> response = client.send(request, handler);
            if (response.body() instanceof Closeable body) {
                synchronized (this) {
                    bodies.add(body);
                }
            }
            return response;
        } finally {
            exit();
        }
    }

    <T> CompletableFuture<HttpResponse<T>> sendAsync(HttpClient client, HttpRequest request, BodyHandler<T> handler) {
        try {
            enter(client);
            CompletableFuture<HttpResponse<T>> exchange = client.sendAsync(request, handler);
            exchanges.add(exchange);
            var unused = exchange.whenComplete((response, failure) -> exchanges.removeIf(CompletableFuture::isDone));
            return exchange;
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        } finally {
            exit();
        }
    }

    private synchronized void enter(HttpClient client) throws IOException {
        activeCalls++;
        clients.add(client);
        if (closed) {
            throw new IOException("the client is closed");
        }
    }

    private void exit() {
        synchronized (this) {
            activeCalls--;
        }
        stopIfDone();
    }

    /** Rejects new requests, and stops the clients once no call is blocked. On Java 17, such a call would never return. */
    void close() {
        synchronized (this) {
            closed = true;
        }
        stopIfDone();
    }

    private void stopIfDone() {
        List<Closeable> openBodies;
        List<HttpClient> running;
        synchronized (this) {
            if (!closed || activeCalls > 0) {
                return;
            }
            openBodies = List.copyOf(bodies);
            running = List.copyOf(clients);
        }
        exchanges.forEach(exchange -> exchange.cancel(true));
        for (Closeable body : openBodies) {
            try {
                body.close();
            } catch (IOException e) {
                LOGGER.log(Level.DEBUG, "Failed to close a response: {0}", e.getMessage());
            }
        }
        running.forEach(HttpClientGroup::stop);
    }

    private static void stop(HttpClient client) {
        try {
            HttpClient.class.getMethod("shutdownNow").invoke(client);
        } catch (ReflectiveOperationException e) {
            // Before Java 21, only an interrupt of its thread stops a client. Its text ends with the thread's number.
            String name = client.toString().replaceFirst(".*\\((\\d+)\\)$", "HttpClient-$1-SelectorManager");
            Thread.getAllStackTraces().keySet().stream()
                    .filter(thread -> thread.getName().equals(name))
                    .forEach(Thread::interrupt);
        }
    }
}
