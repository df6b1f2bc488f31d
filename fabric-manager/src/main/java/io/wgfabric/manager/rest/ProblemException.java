package io.wgfabric.manager.rest;

import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.core.wire.ProblemType;

/** Thrown to reject a request with a {@link Problem} before it becomes a command. */
final class ProblemException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient Problem problem;

    ProblemException(Problem problem) {
        super(problem.detail());
        this.problem = problem;
    }

    ProblemException(int status, ProblemType type, String detail) {
        this(Problem.of(status, type, detail));
    }

    ProblemException(int status, Reason reason, String detail) {
        this(Problem.of(status, reason, detail));
    }

    Problem problem() {
        return problem;
    }
}
