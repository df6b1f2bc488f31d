package io.wgfabric.manager.internal.rest.messages;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The messages with which the CLI signs in through a manager, and checks the identity provider. */
public final class SignInMessages {
    private SignInMessages() {}

    /**
     * A sign-in that the user must confirm in a browser (RFC 8628 section 3.2).
     *
     * @param deviceCode the secret with which to poll any manager for the result
     * @param userCode the code that the user enters or compares
     * @param verificationUri the page that the user opens
     * @param intervalSeconds the time to wait before each poll
     * @param lifetimeSeconds the time that the user has to confirm
     */
    public record DeviceSignIn(
            String deviceCode, String userCode, String verificationUri, long intervalSeconds, long lifetimeSeconds) {
        public DeviceSignIn withDeviceCode(String code) {
            return new DeviceSignIn(code, userCode, verificationUri, intervalSeconds, lifetimeSeconds);
        }

        @Override
        public String toString() {
            return "DeviceSignIn";
        }
    }

    /**
     * A request for a user credential.
     *
     * @param grant the device code of a sign-in in progress
     */
    public record UserTokenRequest(String grant) {
        public UserTokenRequest {
            Objects.requireNonNull(grant);
        }

        @Override
        public String toString() {
            return "UserTokenRequest";
        }
    }

    /**
     * A user credential, or the reason to ask again.
     *
     * @param credential a bearer credential for all managers
     * @param lifetimeSeconds how long the credential is valid; 0 without one
     *
     * @param retryReason why there is no credential yet: {@code authorization_pending}, {@code slow_down}, or the
     *     description of a failure of the provider
     */
    public record UserTokenResponse(
            @Nullable String credential,
            long lifetimeSeconds,

            @Nullable String retryReason) {
        public static final String PENDING = "authorization_pending";
        public static final String SLOW_DOWN = "slow_down";

        public static UserTokenResponse retry(String reason) {
            return new UserTokenResponse(null, 0, reason);
        }

        @Override
        public String toString() {
            return "UserTokenResponse";
        }
    }

    /**
     * The result of one manager's test of the identity provider.
     *
     * @param issuer the provider's issuer URL; absent if none is configured
     * @param error why users cannot sign in; absent if the test passed
     * @param warnings the problems that may affect some sign-ins
     */
    public record IdentityProviderHealth(
            @Nullable String issuer, @Nullable String error, List<String> warnings) {}
}
