package io.wgfabric.core;

import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.TokenInfo;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.security.Actor;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Issues, lists and revokes join tokens. Thread-safe. */
public interface TokenIssuer {
    /** A newly issued join token. Its secret {@code text} is not stored and cannot be retrieved again. */
    record IssuedToken(TokenInfo token, String text) {
        @Override
        public String toString() {
            return "IssuedToken[" + token.id() + "]";
        }
    }

    /** Issues a join token. See {@link EmbeddedFabric} for request IDs and errors. */
    CompletionStage<IssuedToken> issue(Actor actor, RequestId request, CreateTokenRequest spec);

    /** Returns the join tokens that operators and applications have created, ordered by ID, without their secret text. */
    CompletionStage<List<TokenInfo>> list();

    /**
     * Revokes a join token, so that no more nodes can join with it. Rejected with {@code TOKEN_UNKNOWN} if there is no
     * such token.
     *
     * @param cascade whether to also quarantine every node that joined with it, except the last active manager
     */
    CompletionStage<TokenInfo> revoke(Actor actor, RequestId request, TokenId token, boolean cascade);
}
