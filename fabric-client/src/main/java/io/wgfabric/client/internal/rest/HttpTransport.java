package io.wgfabric.client.internal.rest;

import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import java.io.InputStream;
import java.util.List;

/** Sends requests over HTTPS, and fails over between the managers. */
public final class HttpTransport implements Transport {
    /** Provides the client for the next request. */
    public interface Connection {
        ControlPlaneClient client();

        /** Receives the addresses of all managers after each response. */
        default void onManagers(List<String> addresses) {}

        default void close() {}
    }

    private final Connection connection;

    public HttpTransport(Connection connection) {
        this.connection = connection;
    }

    @Override
    public String send(Request request) {
        ControlPlaneClient client = connection.client().withHeaders(request.headers());
        try {
            String response =
                    client.call(request.method(), request.path(), request.body(), String.class, request.requestId());
            connection.onManagers(client.advertisedManagers());
            return response;
        } catch (ControlPlaneException e) {
            if (!e.isUnexplained()) {
                throw e;
            }
            String message = "cannot reach any manager at " + String.join(", ", client.managers())
                    + "; check that they are running and reachable from this host";
            throw new ControlPlaneException(e.status(), e.slug(), message, e);
        }
    }

    @Override
    public InputStream download(String path) {
        return connection.client().openStream(path);
    }

    @Override
    public void close() {
        connection.close();
    }
}
