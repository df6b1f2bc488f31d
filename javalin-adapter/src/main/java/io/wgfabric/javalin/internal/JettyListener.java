package io.wgfabric.javalin.internal;

import io.wgfabric.manager.EmbeddedManager;
import io.wgfabric.manager.internal.server.ManagerListener;
import java.io.IOException;

/** Serves an embedded manager with Jetty alone, so that an application can exclude Javalin. */
public final class JettyListener implements ManagerListener {
    public JettyListener() {}

    @Override
    public AutoCloseable listen(EmbeddedManager manager) throws IOException {
        try {
            return JettyServerFactory.start(manager);
        } catch (Exception e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
