package io.wgfabric.javalin.http;

import io.javalin.config.JavalinState;
import io.javalin.plugin.Plugin;
import io.wgfabric.manager.EmbeddedManager;
import io.wgfabric.manager.http.RequestHandler;
import io.wgfabric.manager.rest.Problem;

/**
 * Serves a manager in an application's own Javalin. It listens at the manager's port with TLS 1.3 and HTTP/2, and answers
 * the paths below {@value RequestHandler#API_PREFIX}; all others go to the application's routes.
 */
public final class FabricPlugin extends Plugin<Void> {
    private final EmbeddedManager manager;

    public FabricPlugin(EmbeddedManager manager) {
        this.manager = manager;
    }

    @Override
    public void onStart(JavalinState state) {
        state.jetty.modifyServer(server -> server.insertHandler(new JettyHandler(
                RequestHandler.API_PREFIX, manager.handler(), ConnectionLimits.DEFAULT, Problem::toResponse)));
        state.jetty.addConnector((server, http) ->
                RestServer.connector(server, http, manager.tls().context(), manager.address()));
    }
}
