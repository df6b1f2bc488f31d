package io.wgfabric.javalin.http;

import io.javalin.config.JavalinState;
import io.javalin.plugin.Plugin;
import io.wgfabric.javalin.internal.ManagerMount;
import io.wgfabric.manager.EmbeddedManager;
import io.wgfabric.manager.http.RequestHandler;

/**
 * A Javalin plugin that mounts an embedded manager in an application. It listens on the manager's port with TLS 1.3 and
 * HTTP/2 and handles the paths under {@value RequestHandler#API_PREFIX}. All other paths go to the application's
 * routes.
 *
 * <p>That port has the connection limits of a standalone manager, under which the
 * application's clients are anonymous, and the application's routes can use half of the server's threads. Serve
 * WebSockets and long responses on another port.
 */
public final class FabricPlugin extends Plugin<Void> {
    private final EmbeddedManager manager;

    /** @throws IllegalArgumentException unless the manager was built with {@code withoutListener()} */
    public FabricPlugin(EmbeddedManager manager) {
        if (manager.hasListener()) {
            throw new IllegalArgumentException(
                    "the manager already listens on its port; build it with withoutListener()");
        }
        this.manager = manager;
    }

    @Override
    public void onStart(JavalinState state) {
        ManagerMount.install(manager, state);
    }
}
