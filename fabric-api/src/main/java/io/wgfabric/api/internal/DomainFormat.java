package io.wgfabric.api.internal;

import java.util.regex.Pattern;

/** The syntax of DNS domains. */
public final class DomainFormat {
    private static final Pattern DOMAIN_PATTERN =
            Pattern.compile("(?=.{1,128}$)[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*");

    private DomainFormat() {}

    /** Throws {@link IllegalArgumentException} unless the text is a lowercase domain name. */
    public static void requireDomain(String text) {
        if (!DOMAIN_PATTERN.matcher(text).matches()) {
            throw new IllegalArgumentException(String.valueOf(MessageCode.DNS_DOMAIN_INVALID.with()));
        }
    }
}
