package io.wgfabric.manager.oidc;

import java.io.IOException;

/** The identity provider, or the check of its token, has said no. Asking again does not help. */
public final class SignInRefusedException extends IOException {
    private static final long serialVersionUID = 1L;

    /** @param why one line without any token */
    public SignInRefusedException(String why) {
        super(why);
    }
}
