package io.wgfabric.manager.server;

import io.wgfabric.core.crypto.ReloadableKeyManager;
import io.wgfabric.manager.rest.RestService;
import java.io.IOException;
import javax.net.ssl.X509ExtendedTrustManager;

/** The HTTP server in front of a manager: the standalone one, or that of an application. */
public interface Front {
    /**
     * Checks that it could serve, before anything is changed.
     *
     * @throws IOException if not; the message says what to do
     */
    void check(Settings settings) throws IOException;

    /** Serves until the result is closed, in TLS 1.3 with these keys, and lets clients show a certificate. */
    AutoCloseable serve(
            RestService service, ReloadableKeyManager keys, X509ExtendedTrustManager trust, Settings settings);
}
