package io.wgfabric.manager.internal.server;

import io.wgfabric.manager.http.RequestHandler;
import io.wgfabric.manager.internal.storage.ReverseProxySettings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ServiceLoader;
import javax.net.ssl.SSLContext;

/** Starts the HTTPS server of an embedded manager. {@code javalin-adapter} provides it, so that Jetty stays optional. */
public interface ManagerListener {
    /** Serves the manager until the returned handle is closed. */
    AutoCloseable listen(
            RequestHandler handler, SSLContext tls, InetSocketAddress address, ReverseProxySettings proxies)
            throws IOException;

    /** @throws IllegalStateException if the application has no implementation */
    static ManagerListener load() {
        return ServiceLoader.load(ManagerListener.class, ManagerListener.class.getClassLoader())
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(
                        "the manager has no HTTPS server; add the dependency io.wgfabric:javalin-adapter,"
                                + " or call withoutListener() and mount the manager in your own server"));
    }
}
