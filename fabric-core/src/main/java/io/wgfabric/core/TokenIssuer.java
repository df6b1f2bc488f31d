package io.wgfabric.core;

import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.internal.state.Token;
import io.wgfabric.api.security.Actor;
import java.util.concurrent.CompletionStage;

/** Issues join tokens to operators and applications. Thread-safe. */
public interface TokenIssuer {
    /** A newly issued join token. Its secret {@code text} is not stored and cannot be retrieved again. */
    record IssuedToken(Token token, String text) {
        @Override
        public String toString() {
            return "IssuedToken[" + token.id() + "]";
        }
    }

    /** Issues a join token. See {@link EmbeddedFabric} for request IDs and errors. */
    CompletionStage<IssuedToken> issue(Actor actor, RequestId request, CreateTokenRequest spec);
}
