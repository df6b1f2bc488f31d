package io.wgfabric.manager.internal.oidc;

import java.io.IOException;

/** Thrown when the identity provider rejects a sign-in or its ID token fails verification. */
public final class SignInRejectedException extends IOException {
    private static final long serialVersionUID = 1L;

    /** The {@link #code} if a verified response names no groups, as some providers do for a user without any. */
    public static final String NO_GROUPS = "no_groups";

    private final String code;

    /** Creates an exception. The message must contain no tokens, and is reduced to one short line. */
    public SignInRejectedException(String message) {
        this(message, "");
    }

    SignInRejectedException(String message, String code) {
        super(ProviderTransport.printable(message));
        this.code = code;
    }

    /** Returns the provider's error code (RFC 6749 section 5.2), or an empty string if the manager rejected. */
    public String code() {
        return code;
    }
}
