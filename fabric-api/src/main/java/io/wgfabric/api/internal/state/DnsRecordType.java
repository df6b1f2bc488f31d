package io.wgfabric.api.internal.state;

import io.wgfabric.api.common.TextEnum;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The type of a DNS record. */
public enum DnsRecordType implements TextEnum {
    A,
    AAAA,
    CNAME,
    SRV,
    TXT;

    /** Parses a type in any case. Throws {@link IllegalArgumentException} if it is not supported. */
    public static DnsRecordType parse(String text) {
        return Stream.of(values())
                .filter(type -> type.name().equals(text.toUpperCase(Locale.ROOT)))
                .findAny()
                .orElseThrow(() ->
                        new IllegalArgumentException("unsupported DNS record type; use one of " + List.of(values())));
    }

    @Override
    public String text() {
        return name();
    }
}
