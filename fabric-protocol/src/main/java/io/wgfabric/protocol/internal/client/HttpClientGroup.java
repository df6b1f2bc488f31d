package io.wgfabric.protocol.internal.client;

import java.net.http.HttpClient;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;

/**
 * JDK HTTP clients that stop together. Left alone, a client keeps its thread and connections until it is garbage
 * collected, so the group does not prevent that. Thread-safe.
 */
public final class HttpClientGroup {
    private static final HttpClientGroup ALL = new HttpClientGroup();

    private final Set<HttpClient> clients = Collections.newSetFromMap(new WeakHashMap<>());
    private boolean closed;

    HttpClientGroup() {}

    /** Stops the clients of all groups. A process that is about to exit would otherwise wait 0.3 s for their threads. */
    public static void shutDownAll() {
        ALL.shutDown();
    }

    /** Adds a new client. If the group is closed, the client's requests fail with an {@code IOException}. */
    synchronized HttpClient add(HttpClient client) {
        clients.add(client);
        synchronized (ALL) {
            ALL.clients.add(client);
        }
        if (closed) {
            client.shutdownNow();
        }
        return client;
    }

    /** Rejects new requests, and fails those in progress. */
    void close() {
        synchronized (this) {
            closed = true;
        }
        shutDown();
    }

    private void shutDown() {
        List<HttpClient> running;
        synchronized (this) {
            running = List.copyOf(clients);
        }
        running.forEach(HttpClient::shutdownNow);
    }
}
