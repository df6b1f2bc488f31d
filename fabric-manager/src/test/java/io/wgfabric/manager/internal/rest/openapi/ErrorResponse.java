package io.wgfabric.manager.internal.rest.openapi;

import io.wgfabric.manager.internal.rest.routing.AccessRequirement;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** An error response that operations share. */
record ErrorResponse(int status, String name, String description) {
    static final List<ErrorResponse> ALL = List.of(
            new ErrorResponse(400, "BadRequest", "The request is invalid."),
            new ErrorResponse(401, "Unauthorized", "No valid credential for this cluster was presented."),
            new ErrorResponse(403, "Forbidden", "The credential does not permit this operation."),
            new ErrorResponse(404, "NotFound", "The resource was not found."),
            new ErrorResponse(409, "Conflict", "The request conflicts with the current state."),
            new ErrorResponse(412, "PreconditionFailed", "The object has changed since it was read."),
            new ErrorResponse(413, "ContentTooLarge", "The request body is too large."),
            new ErrorResponse(424, "ProviderFailed", "The identity provider returned no usable response."),
            new ErrorResponse(429, "TooManyRequests", "The caller has exceeded a rate limit."),
            new ErrorResponse(503, "Unavailable", "Temporarily unavailable. Retry, or try another manager."));

    /** Returns the errors that a route declares, and those that follow from its inputs and allowed callers. */
    static List<ErrorResponse> of(ApiRoute route) {
        ApiRoute.RequestSpec input = route.input();
        Set<Integer> statuses = new TreeSet<>(route.output().errorStatuses());
        statuses.addAll(List.of(429, 503));
        if (!route.allowed().contains(AccessRequirement.ANYONE)) {
            statuses.addAll(List.of(401, 403));
        }
        if (!input.parameters().isEmpty()) {
            statuses.add(400);
        }
        if (route.path().contains("{")) {
            statuses.add(404);
        }
        if (input.body() != null) {
            statuses.addAll(List.of(400, 413));
        }
        if (input.usesIdempotencyKey()) {
            statuses.addAll(List.of(400, 409));
        }
        return statuses.stream().map(ErrorResponse::withStatus).toList();
    }

    private static ErrorResponse withStatus(int status) {
        return ALL.stream()
                .filter(error -> error.status == status)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("add status " + status + " to ErrorResponse"));
    }

    boolean isRetryable() {
        return status == 429 || status == 503;
    }
}
