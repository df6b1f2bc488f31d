package io.wgfabric.manager.internal.storage;

import io.wgfabric.protocol.internal.crypto.SubjectAltName;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a manager's HTTPS certificates.
 *
 * @param names at most 16 additional DNS names and IP addresses for the certificate from the cluster CA
 * @param certificateFile the absolute path of a custom PEM certificate chain, or null for none
 * @param keyFile the absolute path of its private key; null exactly if {@code certificateFile} is
 */
public record TlsSettings(
        List<String> names,
        @Nullable String certificateFile,
        @Nullable String keyFile) {
    public static final TlsSettings DEFAULT = new TlsSettings(List.of(), null, null);

    private static final int MAX_NAMES = 16;

    public TlsSettings {
        names = names.stream()
                .map(name -> new SubjectAltName(name).text())
                .distinct()
                .toList();
        if (names.size() > MAX_NAMES) {
            throw new IllegalArgumentException("--tls-san accepts at most " + MAX_NAMES + " names; use a wildcard");
        }
        if ((certificateFile == null) != (keyFile == null)) {
            throw new IllegalArgumentException("--tls-cert and --tls-key must be used together");
        }
    }
}
