package io.wgfabric.manager.internal.rest.routing;

import io.wgfabric.protocol.internal.ratelimit.RateLimiter;

/** Gives a user the {@linkplain UserMessages wording for users}, and logs the one for operators. Thread-safe. */
public final class UserErrorReporter {
    private static final System.Logger LOGGER = System.getLogger(UserErrorReporter.class.getName());

    /** The maximum burst of log lines per operation. Any client can cause them. */
    private static final int LOG_BURST = 30;

    private static final double LOG_LINES_PER_SECOND = 0.1;

    private final RateLimiter limiter = new RateLimiter(System::nanoTime, LOG_BURST, LOG_LINES_PER_SECOND);

    /** @param operation the name of the route, never client input */
    public ProblemDetails report(String operation, String remoteAddress, Throwable failure) {
        String cause = ProblemDetails.of(failure).detail();
        ProblemDetails problem = UserMessages.problem(failure);
        if (!problem.detail().equals(cause) && limiter.tryAcquire(operation)) {
            LOGGER.log(System.Logger.Level.INFO, "Refused {0} from {1}: {2}", operation, remoteAddress, cause);
        }
        return problem;
    }
}
