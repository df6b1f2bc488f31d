package io.wgfabric.manager.rest;

import io.wgfabric.api.Operator;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.core.wire.Replies.Session;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** The routes to sign in at the web page, and out of it. */
final class SessionRoutes {
    private static final String ATTRIBUTES = "; Path=/; Secure; HttpOnly; SameSite=Strict";

    private final Core core;
    private final Sessions sessions;

    SessionRoutes(Core core, Sessions sessions) {
        this.core = core;
        this.sessions = sessions;
    }

    void open(Exchange exchange) {
        Operator operator = operator(exchange);
        if (exchange.header("Authorization") == null) {
            // Otherwise a session that is about to end could go on for ever.
            throw new ProblemException(
                    403, Reason.NOT_ALLOWED, "a session is opened with a credential, not with another one");
        }
        String secret = sessions.open(operator, core.fabric().view());
        exchange.header("Set-Cookie", Sessions.COOKIE + "=" + secret + ATTRIBUTES);
        answer(exchange, 201, operator, secret);
    }

    void show(Exchange exchange) {
        answer(
                exchange,
                200,
                operator(exchange),
                exchange.header("Authorization") == null ? exchange.cookie(Sessions.COOKIE) : null);
    }

    void close(Exchange exchange) {
        String secret = exchange.cookie(Sessions.COOKIE);
        if (secret != null) {
            sessions.close(secret);
        }
        exchange.header("Set-Cookie", Sessions.COOKIE + "=; Max-Age=0" + ATTRIBUTES)
                .status(204);
    }

    private void answer(Exchange exchange, int status, Operator operator, @Nullable String secret) {
        Instant ends = secret == null ? null : sessions.ends(secret).orElse(null);
        exchange.header("Cache-Control", "no-store");
        Answers.json(
                exchange,
                status,
                new Session(operator.id(), operator.name(), operator.access().text(), ends));
    }

    private static Operator operator(Exchange exchange) {
        if (exchange.caller() instanceof Caller.Credentialed credentialed) {
            return credentialed.operator();
        }
        throw new IllegalStateException("only operators sign in");
    }
}
