package io.wgfabric.manager.internal.storage;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.storage.SecretFileCipher;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import tools.jackson.core.JacksonException;

/**
 * An operator's credential file for the CLI. It includes the manager addresses and the CA certificate. Anyone who can
 * read the file has the credential, so it must be readable only by its owner.
 *
 * @param managers the API addresses, as {@code HOST:PORT}
 * @param caCertificate the DER-encoded cluster CA certificate, either self-signed or cross-signed by the previous CA
 *
 */
public record OperatorCredentialFile(ClusterId cluster, List<String> managers, Bytes caCertificate, String credential) {
    /** The start of a credential that stands for a user's sign-in. */
    public static final String SESSION_PREFIX = "wgfuser.";

    /** Returns whether the credential comes from single sign-on, and so has to be renewed by signing in. */
    public boolean holdsSession() {
        return credential.startsWith(SESSION_PREFIX);
    }

    /** Reads, changes and writes a file, and returns the result. */
    public static OperatorCredentialFile update(Path file, UnaryOperator<OperatorCredentialFile> update)
            throws IOException {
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
        return new OperatorCredentialFile(cluster, managers, newCa, credential);
    }

    public OperatorCredentialFile withCredential(String newCredential) {
        return new OperatorCredentialFile(cluster, managers, caCertificate, newCredential);
    }

    public OperatorCredentialFile withManagers(List<String> addresses) {
        return new OperatorCredentialFile(cluster, addresses, caCertificate, credential);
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
