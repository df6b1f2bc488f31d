package io.wgfabric.protocol.internal.crypto;

import io.wgfabric.api.net.Address;
import java.security.cert.X509Certificate;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.util.IPAddress;

/**
 * A DNS name or IP address for which a server certificate is valid (RFC 5280 section 4.2.1.6).
 *
 * @param text an IP address, or an ASCII name of at most 253 characters whose first label may be {@code *}; it is
 *     converted to canonical form
 */
public record SubjectAltName(String text) {
    private static final String WILDCARD = "*.";
    private static final Pattern DNS_NAME = Pattern.compile("(?=.{1,253}$)(\\*\\.)?[\\w-]{1,63}(\\.[\\w-]{1,63})*\\.?");

    /** @throws IllegalArgumentException if the text is neither a DNS name nor an IP address */
    public SubjectAltName {
        if (IPAddress.isValid(text)) {
            text = Address.parse(text).toString();
        } else if (DNS_NAME.matcher(text).matches()) {
            text = text.toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
        } else {
            throw new IllegalArgumentException(
                    "invalid certificate name '" + text + "': expected a DNS name or an IP address, without a port");
        }
    }

    public static Optional<SubjectAltName> tryParse(String text) {
        try {
            return Optional.of(new SubjectAltName(text));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** Returns the well-formed DNS names and IP addresses in a certificate. */
    public static Set<SubjectAltName> allOf(X509Certificate certificate) {
        return Stream.of(GeneralName.dNSName, GeneralName.iPAddress)
                .flatMap(type -> Certificates.alternativeNames(certificate, type).stream())
                .flatMap(name -> tryParse(name).stream())
                .collect(Collectors.toUnmodifiableSet());
    }

    public boolean isAddress() {
        return IPAddress.isValid(text);
    }

    /** Returns whether this name covers a host name. A wildcard stands for one label (RFC 9525 section 6.3). */
    public boolean matches(String host) {
        int dot = host.indexOf('.');
        return text.equalsIgnoreCase(host) || (dot > 0 && text.equalsIgnoreCase(WILDCARD + host.substring(dot + 1)));
    }

    GeneralName toGeneralName() {
        return new GeneralName(isAddress() ? GeneralName.iPAddress : GeneralName.dNSName, text);
    }
}
