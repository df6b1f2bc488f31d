package io.wgfabric.manager.internal.oidc;

import io.wgfabric.client.internal.identity.OperatorCredentialFile;
import io.wgfabric.manager.internal.oidc.SignInMessages.DeviceSignIn;
import io.wgfabric.manager.internal.oidc.SignInMessages.UserTokenRequest;
import io.wgfabric.manager.internal.oidc.SignInMessages.UserTokenResponse;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The CLI's side of single sign-on. It connects only to managers. Calls block. Thread-safe. */
public final class TerminalSignInClient {
    /** Covers a manager's requests to a slow provider.  A retry at another manager would find the device code used. */
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(30);

    /** Increase in the polling interval after {@code slow_down} or a failure (RFC 8628 section 3.5). */
    private static final long SLOW_DOWN_SECONDS = 5;

    private static final int MAX_POLL_FAILURES = 3;

    private final Function<OperatorCredentialFile, ControlPlaneClient> connector;

    /** @param connector returns an unauthenticated client for the managers in a file */
    public TerminalSignInClient(Function<OperatorCredentialFile, ControlPlaneClient> connector) {
        this.connector = connector;
    }

    /**
     * Signs in, and waits at most 15 minutes for the user to confirm in a browser.
     *
     * @param prompt tells the user which page to open
     * @throws ControlPlaneException if the sign-in is rejected or no manager responds
     */
    public OperatorCredentialFile signIn(OperatorCredentialFile base, Consumer<DeviceSignIn> prompt)
            throws IOException, InterruptedException {
        ControlPlaneClient client = connector.apply(base);
        DeviceSignIn device = post(client, "/v1/sign-in/device", null, DeviceSignIn.class);
        prompt.accept(device);
        int failures = 0;
        long interval = device.intervalSeconds();
        for (long waited = interval; waited < device.lifetimeSeconds(); waited += interval) {
            TimeUnit.SECONDS.sleep(interval);
            UserTokenResponse response = post(
                    client, "/v1/sign-in/token", new UserTokenRequest(device.deviceCode()), UserTokenResponse.class);
            String reason = response.retryReason();
            if (reason == null) {
                return base.withCredential(Objects.requireNonNull(response.credential()));
            }
            if (!reason.equals(UserTokenResponse.PENDING)) {
                interval += SLOW_DOWN_SECONDS;
                failures += reason.equals(UserTokenResponse.SLOW_DOWN) ? 0 : 1;
            }
            if (failures == MAX_POLL_FAILURES) {
                throw new IOException(reason);
            }
        }
        throw new IOException("timed out waiting for the sign-in code to be confirmed");
    }

    private static <T> T post(ControlPlaneClient client, String path, @Nullable Object body, Class<T> type) {
        return client.call("POST", path, body, type, RESPONSE_TIMEOUT);
    }
}
