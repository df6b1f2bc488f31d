package io.wgfabric.manager.rest.routing;

import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.core.wire.ProblemType;

/** Thrown to reject a REST request with an error response ({@link Problem}) before it reaches the Raft log. */
public final class ProblemException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient Problem problem;

    public ProblemException(Problem problem) {
        super(problem.detail());
        this.problem = problem;
    }

    public ProblemException(int status, ProblemType type, String detail) {
        this(Problem.of(status, type, detail));
    }

    public ProblemException(int status, Reason reason, String detail) {
        this(Problem.of(status, reason, detail));
    }

    Problem problem() {
        return problem;
    }
}
