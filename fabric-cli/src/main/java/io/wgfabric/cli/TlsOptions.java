package io.wgfabric.cli;

import io.wgfabric.manager.internal.storage.TlsSettings;
import io.wgfabric.manager.internal.tls.CustomCertificate;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Command-line options for a manager's HTTPS certificates. An omitted option keeps its previous value. */
final class TlsOptions {
    private static final String NONE = "none";

    @Option(
            names = "--tls-san",
            paramLabel = "NAME",
            split = ",",
            description = "Additional DNS names or IP addresses for the manager's certificate,"
                    + " e.g. of a load balancer. Default: none.")
    private @Nullable List<String> names;

    @Option(
            names = "--tls-cert",
            paramLabel = "FILE",
            description = "Your own PEM certificate chain for browsers and API clients, e.g. fullchain.pem."
                    + " Reloaded when it changes. Default: none.")
    private @Nullable String certificateFile;

    @Option(names = "--tls-key", paramLabel = "FILE", description = "Unencrypted PEM private key for --tls-cert.")
    private @Nullable String keyFile;

    /** @throws IllegalArgumentException if an option is invalid, or names new files that cannot be loaded */
    TlsSettings applyTo(TlsSettings previous) {
        List<String> newNames = names == null
                ? previous.names()
                : names.stream().filter(name -> !name.equals(NONE)).toList();
        TlsSettings kept = new TlsSettings(newNames, previous.certificateFile(), previous.keyFile());
        TlsSettings updated = certificateFile == null && keyFile == null
                ? kept
                : new TlsSettings(newNames, absolute(certificateFile), absolute(keyFile));
        if (!updated.equals(kept)) {
            try {
                var unused = CustomCertificate.load(updated);
            } catch (IOException e) {
                throw new IllegalArgumentException(e.getMessage(), e);
            }
        }
        return updated;
    }

    private static @Nullable String absolute(@Nullable String file) {
        return file == null || file.equals(NONE)
                ? null
                : Path.of(file).toAbsolutePath().toString();
    }
}
