package io.wgfabric.manager.rest.routing;

import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.core.wire.ProblemType;

/** Thrown to reject a REST request with an error response ({@link ProblemDetails}) before it reaches the Raft log. */
public final class ProblemDetailsException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient ProblemDetails problem;

    public ProblemDetailsException(ProblemDetails problem) {
        super(problem.detail());
        this.problem = problem;
    }

    public ProblemDetailsException(int status, ProblemType type, String detail) {
        this(ProblemDetails.of(status, type, detail));
    }

    public ProblemDetailsException(int status, Reason reason, String detail) {
        this(ProblemDetails.of(status, reason, detail));
    }

    ProblemDetails problem() {
        return problem;
    }
}
