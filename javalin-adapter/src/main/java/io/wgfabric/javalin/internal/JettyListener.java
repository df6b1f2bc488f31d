package io.wgfabric.javalin.internal;

import io.wgfabric.manager.http.RequestHandler;
import io.wgfabric.manager.internal.server.ManagerListener;
import io.wgfabric.manager.internal.storage.ReverseProxySettings;
import java.io.IOException;
import java.net.InetSocketAddress;
import javax.net.ssl.SSLContext;

/** Serves an embedded manager with Jetty alone, so that an application can exclude Javalin. */
public final class JettyListener implements ManagerListener {
    public JettyListener() {}

    @Override
    public AutoCloseable listen(
            RequestHandler handler, SSLContext tls, InetSocketAddress address, ReverseProxySettings proxies)
            throws IOException {
        try {
            return JettyServerFactory.start(handler, tls, address, proxies);
        } catch (Exception e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
