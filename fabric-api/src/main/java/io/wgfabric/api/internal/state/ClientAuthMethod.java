package io.wgfabric.api.internal.state;

import io.wgfabric.api.common.TextEnum;
import java.util.Locale;
import java.util.stream.Stream;

/** How a confidential client authenticates (OpenID Connect Core 1.0 section 9). */
public enum ClientAuthMethod implements TextEnum {
    /** HTTP Basic authentication. */
    CLIENT_SECRET_BASIC,
    /** Parameters in the request body. */
    CLIENT_SECRET_POST;

    /** Returns the registered name, such as {@code client_secret_basic}. */
    @Override
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Parses a registered name. Throws {@link IllegalArgumentException} for any other text. */
    public static ClientAuthMethod parse(String text) {
        return Stream.of(values())
                .filter(method -> method.text().equals(text))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "clientAuthMethod must be client_secret_basic or client_secret_post"));
    }
}
