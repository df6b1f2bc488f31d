package io.wgfabric.manager.internal.oidc;

import java.io.IOException;

/** Thrown when the identity provider rejects a sign-in or its ID token fails verification. */
public final class SignInRejectedException extends IOException {
    private static final long serialVersionUID = 1L;

    /** The {@link #code} if a verified response names no groups, as some providers do for a user without any. */
    public static final String NO_GROUPS = "no_groups";

    private final String code;
    private final boolean refusal;

    /** Creates an exception. The message must contain no tokens, and is reduced to one short line. */
    public SignInRejectedException(String message) {
        this(message, "");
    }

    SignInRejectedException(String message, String code) {
        this(message, code, false);
    }

    SignInRejectedException(String message, String code, boolean refusal) {
        super(ProviderTransport.printable(message));
        this.code = code;
        this.refusal = refusal;
    }

    /** Returns the provider's error code (RFC 6749 section 5.2), or an empty string if the manager rejected. */
    public String code() {
        return code;
    }

    /**
     * Returns whether the provider itself has refused the grant or the user, as opposed to an answer that fails
     * verification.
     */
    public boolean isRefusal() {
        return refusal;
    }
}
