package io.wgfabric.javalin.http;

import io.javalin.config.JavalinState;
import io.javalin.plugin.Plugin;
import io.wgfabric.manager.EmbeddedManager;
import io.wgfabric.manager.http.RequestHandler;
import io.wgfabric.manager.rest.routing.ProblemDetails;

/**
 * A Javalin plugin that mounts an embedded manager in an application. It listens on the manager's port with TLS 1.3 and
 * HTTP/2 and handles the paths under {@value RequestHandler#API_PREFIX}. All other paths go to the application's
 * routes.
 */
public final class FabricPlugin extends Plugin<Void> {
    private final EmbeddedManager manager;

    public FabricPlugin(EmbeddedManager manager) {
        this.manager = manager;
    }

    @Override
    public void onStart(JavalinState state) {
        state.jetty.modifyServer(server -> server.insertHandler(new JettyHandler(
                RequestHandler.API_PREFIX, manager.handler(), ConnectionLimits.DEFAULT, ProblemDetails::toResponse)));
        state.jetty.addConnector((server, http) ->
                RestServer.connector(server, http, manager.tls().context(), manager.address()));
    }
}
