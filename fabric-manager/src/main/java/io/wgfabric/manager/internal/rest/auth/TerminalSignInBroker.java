package io.wgfabric.manager.internal.rest.auth;

import com.nimbusds.oauth2.sdk.pkce.CodeVerifier;
import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.manager.internal.oidc.OpenIdClient.Tokens;
import io.wgfabric.manager.internal.oidc.SignInRejectedException;
import io.wgfabric.manager.internal.rest.messages.SignInMessages.DeviceSignIn;
import io.wgfabric.manager.internal.rest.messages.SignInMessages.UserTokenResponse;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the device authorization flow (RFC 8628) on behalf of the CLI, which therefore needs neither the client secret
 * nor a connection to the provider. Methods that take a {@link RelyingParty} block. Thread-safe.
 */
final class TerminalSignInBroker {
    static final SealedTokenType<VerifiedUser> CREDENTIAL = new SealedTokenType<>("wgfuser.", VerifiedUser.class);
    static final SealedTokenType<DeviceGrant> DEVICE_CODE = new SealedTokenType<>("wgfdevice.", DeviceGrant.class);
    static final SealedTokenType<RefreshGrant> REFRESH_TOKEN = new SealedTokenType<>("wgfrefresh.", RefreshGrant.class);

    record DeviceGrant(String deviceCode, String verifier) {
        @Override
        public String toString() {
            return "DeviceGrant";
        }
    }

    record RefreshGrant(VerifiedUser user, String refreshToken) {
        @Override
        public String toString() {
            return "RefreshGrant";
        }
    }

    private final Supplier<SecretCipher> cipher;
    private final InstantSource clock;

    TerminalSignInBroker(Supplier<SecretCipher> cipher, InstantSource clock) {
        this.cipher = cipher;
        this.clock = clock;
    }

    <T> T open(SealedTokenType<T> type, IdentityProvider provider, String token) throws SignInRejectedException {
        return type.open(cipher.get(), provider, token)
                .orElseThrow(() -> new SignInRejectedException(
                        "this sign-in is invalid, or the cluster's identity provider or keys have changed"));
    }

    DeviceSignIn start(RelyingParty party) throws IOException {
        String verifier = new CodeVerifier().getValue();
        DeviceSignIn signIn = party.client().authorizeDevice(verifier);
        return signIn.withDeviceCode(
                DEVICE_CODE.seal(cipher.get(), party.provider(), new DeviceGrant(signIn.deviceCode(), verifier)));
    }

    UserTokenResponse poll(RelyingParty party, String deviceCode) throws IOException {
        DeviceGrant grant = open(DEVICE_CODE, party.provider(), deviceCode);
        Tokens tokens;
        try {
            tokens = party.client().pollDevice(grant.deviceCode(), grant.verifier());
        } catch (SignInRejectedException e) {
            if (e.code().equals(UserTokenResponse.PENDING) || e.code().equals(UserTokenResponse.SLOW_DOWN)) {
                return new UserTokenResponse(null, 0, null, e.code());
            }
            throw e;
        } catch (IOException e) {
            return new UserTokenResponse(null, 0, null, e.getMessage());
        }
        return issue(party.provider(), party.verifySignIn(tokens, null), tokens);
    }

    UserTokenResponse refresh(RelyingParty party, RefreshGrant grant) throws IOException {
        Tokens tokens = party.client().refresh(grant.refreshToken());
        try {
            return issue(
                    party.provider(),
                    party.verifyRefresh(
                            tokens, grant.user().subject(), grant.user().name()),
                    tokens);
        } catch (SignInRejectedException e) {
            throw e;
        } catch (IOException e) {
            // The previous refresh token may be spent, so the session survives only with the new one.
            return new UserTokenResponse(
                    null, 0, sealRefreshToken(party.provider(), grant.user(), tokens), e.getMessage());
        }
    }

    private UserTokenResponse issue(IdentityProvider provider, VerifiedUser verified, Tokens tokens)
            throws SignInRejectedException {
        Instant now = clock.instant();
        var unused = verified.authorize(provider, now);
        VerifiedUser user = verified.withHighestGroup(provider);
        return new UserTokenResponse(
                CREDENTIAL.seal(cipher.get(), provider, user),
                Duration.between(now, user.validUntil(provider)).toSeconds(),
                sealRefreshToken(provider, user, tokens),
                null);
    }

    private @Nullable String sealRefreshToken(IdentityProvider provider, VerifiedUser user, Tokens tokens) {
        return tokens.refreshToken() == null
                ? null
                : REFRESH_TOKEN.seal(cipher.get(), provider, new RefreshGrant(user, tokens.refreshToken()));
    }
}
