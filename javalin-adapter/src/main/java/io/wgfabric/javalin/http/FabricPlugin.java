package io.wgfabric.javalin.http;

import io.javalin.config.JavalinState;
import io.javalin.plugin.Plugin;
import io.wgfabric.manager.EmbeddedManager;
import io.wgfabric.manager.http.RequestHandler;
import io.wgfabric.manager.internal.rest.routing.ProblemDetails;
import org.eclipse.jetty.server.handler.QoSHandler;

/**
 * A Javalin plugin that mounts an embedded manager in an application. It listens on the manager's port with TLS 1.3 and
 * HTTP/2 and handles the paths under {@value RequestHandler#API_PREFIX}. All other paths go to the application's
 * routes.
 *
 * <p>That port has the {@linkplain ConnectionLimits#DEFAULT limits} of a standalone manager, under which the
 * application's clients are anonymous, and the application's routes can use half of the server's threads. Serve
 * WebSockets and long responses on another port.
 */
public final class FabricPlugin extends Plugin<Void> {
    private final EmbeddedManager manager;

    public FabricPlugin(EmbeddedManager manager) {
        this.manager = manager;
    }

    @Override
    public void onStart(JavalinState state) {
        ConnectionLimits limits = ConnectionLimits.DEFAULT;
        // A Javalin route holds a thread while it waits for a slow client.
        QoSHandler application = new QoSHandler();
        application.include(ConnectionLimitEnforcer::isLimited);
        application.setMaxSuspend(limits.body());
        JettyHandler api =
                new JettyHandler(RequestHandler.API_PREFIX, manager.handler(), limits, ProblemDetails::toResponse);
        api.setHandler(application);
        ConnectionLimitEnforcer guard = new ConnectionLimitEnforcer(api, limits, manager.handler(), () -> {});
        state.jetty.modifyServer(server -> server.insertHandler(guard));
        state.jetty.addConnector((server, http) ->
                guard.attach(RestServer.connector(server, http, manager.tls().context(), manager.address())));
    }
}
