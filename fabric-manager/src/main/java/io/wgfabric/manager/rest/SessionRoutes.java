package io.wgfabric.manager.rest;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.IdentityProvider;
import io.wgfabric.api.OperatorId;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.core.wire.ApiRequests.SignInRequest;
import io.wgfabric.core.wire.ApiResponses.IdentityProviderInfo;
import io.wgfabric.core.wire.ApiResponses.SessionInfo;
import io.wgfabric.core.wire.ApiResponses.SignInLink;
import io.wgfabric.core.wire.ApiResponses.SignInOptions;
import io.wgfabric.core.wire.ProblemType;
import io.wgfabric.manager.oidc.OpenIdClient.SignInAttempt;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The routes to sign in at the web page, by a credential, a link or the identity provider, and to sign out. */
final class SessionRoutes {
    private static final String ATTRIBUTES = "; Path=/; Secure; HttpOnly; SameSite=Strict";

    /** The cookie that ties a sign-in at the provider to the browser that began it. */
    private static final String ATTEMPT = Sessions.COOKIE + "-attempt";

    private static final long ATTEMPT_SECONDS = 900;

    private final Core core;
    private final Answers answers;
    private final Doorkeeper door;
    private final Sessions sessions;
    private final People people;

    /** The holder of a session that was opened with a credential. */
    private record OfOperator(Fabric fabric, OperatorId operator) implements Sessions.Holder {
        @Override
        public String id() {
            return operator.text();
        }

        @Override
        public Caller caller(String from) {
            return fabric.view()
                    .operator(operator)
                    .<Caller>map(found -> new Caller.Credentialed(found, from))
                    .orElse(new Caller.Nobody(from, "this operator was revoked"));
        }
    }

    SessionRoutes(Core core, Answers answers, Doorkeeper door, Sessions sessions, People people) {
        this.core = core;
        this.answers = answers;
        this.door = door;
        this.sessions = sessions;
        this.people = people;
    }

    void open(Exchange exchange) {
        Answers.json(exchange, 201, begin(exchange, holderOfCredential(exchange)));
    }

    private SessionInfo begin(Exchange exchange, Sessions.Holder holder) {
        if (!(holder.caller(exchange.caller().from()) instanceof Caller.Staff staff)) {
            throw refused("this operator has no access any more");
        }
        String secret = sessions.open(holder);
        exchange.header("Set-Cookie", Sessions.COOKIE + "=" + secret + ATTRIBUTES)
                .header("Cache-Control", "no-store");
        return session(staff, secret);
    }

    /** Only a credential opens a session: else one that is about to end could go on for ever. */
    private Sessions.Holder holderOfCredential(Exchange exchange) {
        if (exchange.header("Authorization") != null && exchange.caller() instanceof Caller.Credentialed credentialed) {
            return new OfOperator(core.fabric(), credentialed.operator().id());
        }
        throw new ProblemException(
                403, Reason.NOT_ALLOWED, "this takes an operator's credential, not a session or a person's token");
    }

    void show(Exchange exchange) {
        Answers.json(exchange.header("Cache-Control", "no-store"), 200, Objects.requireNonNull(sessionOf(exchange)));
    }

    private @Nullable SessionInfo sessionOf(Exchange exchange) {
        String secret = exchange.header("Authorization") == null ? exchange.cookie(Sessions.COOKIE) : null;
        return exchange.caller() instanceof Caller.Staff staff ? session(staff, secret) : null;
    }

    private SessionInfo session(Caller.Staff staff, @Nullable String secret) {
        return new SessionInfo(
                staff instanceof Caller.Credentialed credentialed
                        ? credentialed.operator().id()
                        : null,
                staff.name(),
                staff.access().text(),
                secret == null ? null : sessions.ends(secret).orElse(null));
    }

    void close(Exchange exchange) {
        String secret = exchange.cookie(Sessions.COOKIE);
        if (secret != null) {
            sessions.close(secret);
        }
        exchange.header("Set-Cookie", Sessions.COOKIE + "=; Max-Age=0" + ATTRIBUTES)
                .status(204);
    }

    /** Answers anybody, so that a look at the page is no refusal in the audit chain. */
    void offer(Exchange exchange) {
        exchange.header("Cache-Control", "no-store");
        IdentityProviderInfo provider = people.provider().map(this::offer).orElse(null);
        if (provider == null || !"browser".equals(exchange.queryParam("begin"))) {
            Answers.json(exchange, 200, new SignInOptions(sessionOf(exchange), provider, null));
            return;
        }
        SignInAttempt attempt = attempt(exchange, Sessions.newSecret());
        exchange.header("Set-Cookie", ATTEMPT + "=" + attempt.secret() + "; Max-Age=" + ATTEMPT_SECONDS + ATTRIBUTES);
        answers.later(
                exchange,
                CompletableFuture.supplyAsync(() -> people.authorization(attempt), people.threads()),
                200,
                page -> new SignInOptions(null, provider, page.toString()));
    }

    private IdentityProviderInfo offer(IdentityProvider provider) {
        return new IdentityProviderInfo(
                provider.issuer(),
                provider.client(),
                provider.scopes(),
                provider.recheck().toSeconds(),
                "fabric operator login --manager " + core.api() + " --pin "
                        + core.keyring().cluster() + "." + core.keyring().pin().hex());
    }

    private static SignInAttempt attempt(Exchange exchange, String secret) {
        try {
            return new SignInAttempt(secret, new URI(SameOrigin.origin(exchange) + UiFiles.PATH));
        } catch (URISyntaxException e) {
            throw Answers.invalid("the header Host names no host");
        }
    }

    void link(Exchange exchange) {
        String link = "https://" + core.api() + UiFiles.PATH + "#code=" + sessions.link(holderOfCredential(exchange));
        Instant expires = core.clock().instant().plus(Sessions.LINK_LIFE).truncatedTo(ChronoUnit.SECONDS);
        Answers.json(exchange.header("Cache-Control", "no-store"), 201, new SignInLink(link, expires));
    }

    void redeem(Exchange exchange) {
        SignInRequest body = Answers.body(exchange, SignInRequest.class);
        CompletableFuture<SessionInfo> opened = CompletableFuture.supplyAsync(
                () -> begin(exchange, body.state() == null ? ofLink(body) : ofProvider(exchange, body)),
                body.state() == null ? Runnable::run : people.threads());
        answers.later(
                exchange,
                opened.whenComplete((session, failure) -> {
                    if (failure != null) {
                        door.refused(exchange.caller(), "POST /v1/sign-in");
                    }
                }),
                201,
                session -> session);
    }

    private Sessions.Holder ofLink(SignInRequest body) {
        return sessions.redeem(body.code())
                .orElseThrow(() -> refused("this link was used or has expired; 'fabric operator login' makes another"));
    }

    private Sessions.Holder ofProvider(Exchange exchange, SignInRequest body) {
        String secret = exchange.cookie(ATTEMPT);
        SignInAttempt attempt = secret == null ? null : attempt(exchange, secret);
        if (attempt == null
                || !attempt.state().equals(body.state())
                || body.code().isBlank()) {
            throw refused("this sign-in was not begun in this browser, or too long ago; sign in again");
        }
        return people.redeem(attempt, body.code());
    }

    private static ProblemException refused(String why) {
        return new ProblemException(401, ProblemType.UNAUTHENTICATED, why);
    }
}
