package io.wgfabric.javalin.internal;

import io.wgfabric.manager.http.RestResponse;
import io.wgfabric.manager.internal.rest.routing.ProblemDetails;
import java.io.IOException;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.handler.ErrorHandler;
import org.eclipse.jetty.util.Callback;

/** Renders errors that Jetty generates as problem details (RFC 9457), like all other API errors. Thread-safe. */
final class ProblemDetailsErrorHandler extends ErrorHandler {
    private final Function<ProblemDetails, RestResponse> renderer;

    ProblemDetailsErrorHandler(Function<ProblemDetails, RestResponse> renderer) {
        this.renderer = renderer;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        Object cause = request.getAttribute(ERROR_EXCEPTION);
        // An aborted request is a client error, whichever exception it caused.
        boolean aborted = cause instanceof IOException || cause instanceof TimeoutException;
        ProblemDetails problem =
                ProblemDetails.ofHttp(aborted && response.getStatus() >= 500 ? 400 : response.getStatus());
        new JettyHandler.JettyExchange(request, response, callback).send(renderer.apply(problem));
        return true;
    }
}
