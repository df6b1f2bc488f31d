package io.wgfabric.api.internal.state;

import io.wgfabric.api.common.TextEnum;

/** The types of key with which the cluster signs. Each is rotated separately. */
public enum SigningKeyType implements TextEnum {
    /** The key that signs join tokens. */
    TOKEN,
    /** The key that signs netmaps. */
    NETMAP,
    /** The CA key, which signs certificates. */
    CA;

    /**
     * Parses the lowercase name of a signing key type.
     *
     * @throws IllegalArgumentException unless the text is {@code token}, {@code netmap} or {@code ca}
     */
    public static SigningKeyType parse(String text) {
        for (SigningKeyType key : values()) {
            if (key.text().equals(text)) {
                return key;
            }
        }
        throw new IllegalArgumentException("signing key type must be 'token', 'netmap' or 'ca'");
    }
}
