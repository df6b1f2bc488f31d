package io.wgfabric.manager.internal.identity;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import java.util.Base64;
import java.util.Optional;
import tools.jackson.core.JacksonException;

/**
 * A kind of token in which a client holds its own sign-in state. The state is encrypted and authenticated, so every
 * manager can continue the session without storing it, and the provider's tokens are of no use elsewhere.
 */
public record SealedTokenType<T>(String prefix, Class<T> type) {
    String seal(SecretCipher cipher, IdentityProvider provider, T content) {
        Bytes sealed = cipher.seal(prefix + binding(provider), Json.mapper().writeValueAsBytes(content));
        return prefix + Base64.getUrlEncoder().withoutPadding().encodeToString(sealed.toArray());
    }

    /** Returns empty if the token is forged, of another kind, or from before a change of the key or provider. */
    Optional<T> open(SecretCipher cipher, IdentityProvider provider, String token) {
        if (!token.startsWith(prefix)) {
            return Optional.empty();
        }
        try {
            Bytes sealed = Bytes.of(Base64.getUrlDecoder().decode(token.substring(prefix.length())));
            return Optional.of(Json.mapper().readValue(cipher.unseal(prefix + binding(provider), sealed), type));
        } catch (IllegalArgumentException | CryptoException | JacksonException e) {
            return Optional.empty();
        }
    }

    /** Returns the settings on which a sign-in depends. Sessions end when they change. */
    static String binding(IdentityProvider provider) {
        return String.join("\n", provider.issuer(), provider.client(), provider.groupsClaim());
    }
}
