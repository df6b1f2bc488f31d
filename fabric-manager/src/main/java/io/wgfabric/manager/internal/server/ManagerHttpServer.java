package io.wgfabric.manager.internal.server;

import io.wgfabric.manager.internal.rest.RestService;
import io.wgfabric.manager.internal.storage.ServerSettings;
import java.io.IOException;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/** The HTTP server that exposes a manager's API. It is standalone or belongs to an embedding application. */
public interface ManagerHttpServer {
    /** Checks that the HTTP server can start, before any state is changed. */
    void check(ServerSettings settings) throws IOException;

    /** Serves the API over TLS 1.3, with optional client certificates, until the returned handle is closed. */
    AutoCloseable serve(
            RestService service,
            X509ExtendedKeyManager keyManager,
            X509ExtendedTrustManager trustManager,
            ServerSettings settings);
}
