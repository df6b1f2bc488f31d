package io.wgfabric.manager.oidc;

import java.io.IOException;

/** Thrown when the identity provider rejects a sign-in or its ID token fails verification. Not retryable. */
public final class SignInRejectedException extends IOException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception. The message must be a single line that contains no tokens. */
    public SignInRejectedException(String message) {
        super(message);
    }
}
