package io.wgfabric.javalin.http;

import io.wgfabric.manager.rest.Problem;
import io.wgfabric.manager.rest.RestService;
import java.io.IOException;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.handler.ErrorHandler;
import org.eclipse.jetty.util.Callback;

/** Turns the errors that Jetty answers by itself into problems (RFC 9457), like all others. Thread-safe. */
final class ProblemErrors extends ErrorHandler {
    private final RestService service;

    ProblemErrors(RestService service) {
        this.service = service;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        Object cause = request.getAttribute(ERROR_EXCEPTION);
        // A request that broke off is no failure of the server, whatever exception it caused.
        boolean broken = cause instanceof IOException || cause instanceof TimeoutException;
        Problem problem = Problem.ofHttp(broken && response.getStatus() >= 500 ? 400 : response.getStatus());
        new JettyHandler.Call(request, response, callback).send(service.reject(problem));
        return true;
    }
}
