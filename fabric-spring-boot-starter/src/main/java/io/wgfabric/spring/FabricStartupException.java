package io.wgfabric.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/** A startup failure with advice, which Spring Boot prints instead of a stack trace. */
final class FabricStartupException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final String problem;
    private final String action;

    FabricStartupException(String problem, String action) {
        this(problem, action, null);
    }

    FabricStartupException(String problem, String action, @Nullable Throwable cause) {
        super(problem + ". " + action, cause);
        this.problem = problem;
        this.action = action;
    }

    /** Precedes the analyzer of binding failures, which would print a JDBC URL with its password. */
    @Order(Ordered.HIGHEST_PRECEDENCE)
    static final class Analyzer extends AbstractFailureAnalyzer<FabricStartupException> {
        @Override
        protected FailureAnalysis analyze(Throwable rootFailure, FabricStartupException cause) {
            return new FailureAnalysis(cause.problem, cause.action, cause);
        }
    }
}
