package io.wgfabric.protocol.internal;

import io.wgfabric.api.internal.state.SigningKeyType;

/** The names under which the cluster state stores signing keys and their certificates. */
public final class SigningKeyNames {
    private SigningKeyNames() {}

    /** Returns the name under which a key is stored. */
    public static String keyName(SigningKeyType key, int generation) {
        return key.text() + "-key-" + generation;
    }

    /**
     * Returns the name under which a new CA's cross-signed certificate is stored. The certificate is kept until the old
     * CA is retired.
     */
    public static String crossCertificateName(int generation) {
        return "ca-cross-" + generation;
    }
}
