package io.wgfabric.manager.internal.rest.routing;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Remedy;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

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

    public static ProblemDetailsException invalid(String detail) {
        return new ProblemDetailsException(400, ProblemType.INVALID, detail);
    }

    public static ProblemDetailsException rateLimited(String detail) {
        return new ProblemDetailsException(429, ProblemType.RATE_LIMITED, detail);
    }

    public static ProblemDetailsException unavailable(String detail) {
        return new ProblemDetailsException(503, ProblemType.UNAVAILABLE, detail);
    }

    public static ProblemDetailsException overloaded(String detail) {
        return new ProblemDetailsException(503, ProblemType.OVERLOADED, detail);
    }

    /** Parses request input with the given function. An {@link IllegalArgumentException} becomes an HTTP 400 error. */
    public static <T> T validated(Supplier<T> parser) {
        try {
            return parser.get();
        } catch (IllegalArgumentException e) {
            throw invalid(String.valueOf(e.getMessage()));
        }
    }

    public ProblemDetailsException withRemedy(@Nullable Remedy remedy) {
        return new ProblemDetailsException(problem.withRemedy(remedy));
    }

    ProblemDetails problem() {
        return problem;
    }
}
