package io.wgfabric.manager.internal.storage;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.storage.SecretFileCipher;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * An operator's credential file for the CLI. It includes the manager addresses and the CA certificate. Anyone who can
 * read the file has the credential, so it must be readable only by its owner.
 *
 * @param managers the API addresses, as {@code HOST:PORT}
 * @param caCertificate the DER-encoded cluster CA certificate, either self-signed or cross-signed by the previous CA
 * @param signIn the OIDC session of a user, whose credential is short-lived; null for an operator
 */
public record OperatorCredentialFile(
        ClusterId cluster,
        List<String> managers,
        Bytes caCertificate,
        String credential,
        @Nullable OidcSession signIn) {
    /**
     * A user's session with the OpenID Connect provider.
     *
     * @param refreshToken null if the provider issues none
     * @param renewAt when to refresh the credential, according to the local clock
     */
    public record OidcSession(@Nullable String refreshToken, Instant renewAt) {
        @Override
        public String toString() {
            return "OidcSession";
        }
    }

    /** A change to a credential file. */
    public interface Update {
        OperatorCredentialFile apply(OperatorCredentialFile current) throws IOException;
    }

    private static final Duration LOCK_TIMEOUT = Duration.ofMinutes(1);

    /** Creates a credential file that has no OIDC session. The credential is valid until revoked. */
    public OperatorCredentialFile(ClusterId cluster, List<String> managers, Bytes caCertificate, String credential) {
        this(cluster, managers, caCertificate, credential, null);
    }

    /**
     * Reads, changes and writes a file, and returns the result. A user's file is locked meanwhile, because a provider
     * may end the session if two processes use the same refresh token, or one writes back a spent one.
     */
    public static OperatorCredentialFile update(Path file, Update update) throws IOException {
        return read(file).signIn() == null ? rewrite(file, update) : rewriteLocked(file, update);
    }

    /** Synchronized because a file lock belongs to the whole process. */
    private static synchronized OperatorCredentialFile rewriteLocked(Path file, Update update) throws IOException {
        Path lockFile = Path.of(file.toRealPath() + ".lock");
        try (FileChannel lock = FileChannel.open(
                lockFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)) {
            long start = System.nanoTime();
            while (lock.tryLock() == null) {
                if (System.nanoTime() - start > LOCK_TIMEOUT.toNanos()) {
                    throw new IOException("another process has locked " + lockFile + "; stop it and retry");
                }
                ControlPlaneClient.sleepBeforeRetry();
            }
            return rewrite(file, update);
        }
    }

    private static OperatorCredentialFile rewrite(Path file, Update update) throws IOException {
        OperatorCredentialFile current = read(file);
        OperatorCredentialFile updated = update.apply(current);
        if (!updated.equals(current)) {
            updated.write(file);
        }
        return updated;
    }

    public static OperatorCredentialFile read(Path file) throws IOException {
        return read(file, cipherFor(file));
    }

    private static SecretFileCipher cipherFor(Path file) {
        return SecretFileCipher.withoutKey(file.resolveSibling(DataDirectory.NODE));
    }

    static OperatorCredentialFile read(Path file, SecretFileCipher cipher) throws IOException {
        try {
            return parse(cipher.read(file), file.toString());
        } catch (NoSuchFileException e) {
            throw new IOException("operator credential file " + file + " not found; specify another with --context", e);
        } catch (AccessDeniedException e) {
            throw new IOException(
                    "cannot read " + file + ": permission denied; run as the file's owner,"
                            + " or select another credential with --context",
                    e);
        }
    }

    /** Parses an unencrypted credential file, or throws an exception that names {@code source}. */
    public static OperatorCredentialFile parse(byte[] json, String source) throws IOException {
        try {
            return Json.mapper().readValue(json, OperatorCredentialFile.class);
        } catch (JacksonException e) {
            throw new IOException(source + " is not a valid operator credential file", e);
        }
    }

    public OperatorCredentialFile withCa(Bytes newCa) {
        return new OperatorCredentialFile(cluster, managers, newCa, credential, signIn);
    }

    public OperatorCredentialFile withSession(String newCredential, OidcSession session) {
        return new OperatorCredentialFile(cluster, managers, caCertificate, newCredential, session);
    }

    public OperatorCredentialFile withManagers(List<String> addresses) {
        return new OperatorCredentialFile(cluster, addresses, caCertificate, credential, signIn);
    }

    /**
     * Writes the file atomically with owner-only permissions. A symbolic link is followed only in the caller's own
     * directory, so that the service user cannot redirect a write by root.
     */
    public void write(Path file) throws IOException {
        String directoryOwner =
                Files.getOwner(file.toAbsolutePath().resolveSibling(".")).getName();
        Path target = directoryOwner.equals(System.getProperty("user.name")) ? file.toRealPath() : file;
        cipherFor(file).write(target, Json.mapper().writeValueAsBytes(this));
    }

    @Override
    public String toString() {
        return "OperatorCredentialFile[" + cluster + "]";
    }
}
