package io.wgfabric.scale.history;

import static io.wgfabric.scale.history.LinearizabilityModel.matches;

import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A sequential model of a join token with a limited number of uses. A retry with the same request ID returns the
 * original response and does not consume another use.
 */
public final class TokenLinearizabilityModel
        implements LinearizabilityModel<
                TokenLinearizabilityModel.TokenState,
                TokenLinearizabilityModel.Request,
                TokenLinearizabilityModel.Response> {

    /**
     * The modeled state of a join token. It includes the response to each request ID. Before creation, {@code maxUses}
     * is 0.
     */
    public record TokenState(int maxUses, int used, boolean revoked, SortedMap<String, Response> responses) {
        boolean exists() {
            return maxUses > 0;
        }
    }

    public sealed interface Request {}

    public record Create(int maxUses) implements Request {}

    public record Use(String requestId) implements Request {}

    public record Revoke() implements Request {}

    public record Read() implements Request {}

    public sealed interface Response {}

    public record Ok() implements Response {}

    public record TokenExhausted() implements Response {}

    public record TokenRevoked() implements Response {}

    public record TokenNotFound() implements Response {}

    /** A join rejection that is unrelated to the token. The token was valid. No use was consumed. */
    public record OtherRejection() implements Response {}

    public record ReadResult(int used, boolean revoked) implements Response {}

    @Override
    public TokenState initial() {
        return new TokenState(0, 0, false, new TreeMap<>());
    }

    @Override
    public @Nullable TokenState step(TokenState token, Request input, @Nullable Response output) {
        if (input instanceof Create create) {
            // A retried creation returns the original response.
            TokenState next = token.exists() ? token : new TokenState(create.maxUses(), 0, false, token.responses());
            return matches(output, new Ok()) ? next : null;
        }
        if (input instanceof Use use) {
            return use(token, use.requestId(), output);
        }
        if (input instanceof Revoke) {
            TokenState next =
                    token.exists() ? new TokenState(token.maxUses(), token.used(), true, token.responses()) : token;
            return matches(output, token.exists() ? new Ok() : new TokenNotFound()) ? next : null;
        }
        Response expected = token.exists() ? new ReadResult(token.used(), token.revoked()) : new TokenNotFound();
        return matches(output, expected) ? token : null;
    }

    private static @Nullable TokenState use(TokenState token, String requestId, @Nullable Response output) {
        Response previous = token.responses().get(requestId);
        if (previous != null) {
            return matches(output, previous) ? token : null;
        }
        Response decision = decide(token);
        Response expected = output instanceof OtherRejection rejection && decision instanceof Ok ? rejection : decision;
        if (!matches(output, expected)) {
            return null;
        }
        TreeMap<String, Response> responses = new TreeMap<>(token.responses());
        responses.put(requestId, expected);
        int used = token.used() + (expected instanceof Ok ? 1 : 0);
        return new TokenState(token.maxUses(), used, token.revoked(), responses);
    }

    private static Response decide(TokenState token) {
        if (!token.exists()) {
            return new TokenNotFound();
        }
        if (token.revoked()) {
            return new TokenRevoked();
        }
        return token.used() < token.maxUses() ? new Ok() : new TokenExhausted();
    }
}
