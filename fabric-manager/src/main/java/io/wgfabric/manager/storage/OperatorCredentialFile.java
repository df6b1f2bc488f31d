package io.wgfabric.manager.storage;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.storage.SecretFileCipher;
import io.wgfabric.manager.oidc.OpenIdClient;
import io.wgfabric.manager.oidc.SignInRejectedException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * An operator's credential file for the CLI. It includes the manager addresses and the CA certificate. Anyone who can
 * read the file has the credential, so it must be readable only by its owner.
 *
 * @param managers the API addresses, as {@code HOST:PORT}
 * @param authority the DER-encoded cluster CA certificate, either self-signed or cross-signed by the previous CA
 * @param signIn the OIDC session of a user, whose credential is an ID token; null for an operator
 */
public record OperatorCredentialFile(
        ClusterId cluster,
        List<String> managers,
        Bytes authority,
        String credential,
        @Nullable OidcSession signIn) {
    /**
     * A user's session with the OpenID Connect provider.
     *
     * @param refreshToken null if the provider issues none
     * @param renewAt when to refresh the credential, according to the local clock
     */
    public record OidcSession(
            String issuer, String client, @Nullable String refreshToken, long recheckSeconds, Instant renewAt) {
        /** The maximum time for which an ID token is used. Providers issue them for at least a minute. */
        private static final long MAX_TOKEN_USE_SECONDS = 30;

        /** Returns a session for an ID token that was just issued. */
        public static OidcSession of(String issuer, String client, @Nullable String refreshToken, long recheckSeconds) {
            Instant renewAt = Instant.now().plusSeconds(Math.min(MAX_TOKEN_USE_SECONDS, recheckSeconds / 2));
            return new OidcSession(issuer, client, refreshToken, recheckSeconds, renewAt);
        }

        @Override
        public String toString() {
            return "OidcSession[" + issuer + "]";
        }
    }

    /** Creates a credential file that has no OIDC session. The credential is valid until revoked. */
    public OperatorCredentialFile(ClusterId cluster, List<String> managers, Bytes authority, String credential) {
        this(cluster, managers, authority, credential, null);
    }

    /**
     * Refreshes the user's OIDC ID token if it is due for renewal. Saves a refreshed token to {@code file}, and returns
     * the current credentials.
     */
    public OperatorCredentialFile refreshIfDue(Path file) throws IOException {
        if (signIn == null || signIn.refreshToken() == null || Instant.now().isBefore(signIn.renewAt())) {
            return this;
        }
        OpenIdClient.Tokens tokens;
        try {
            tokens = OpenIdClient.discover(signIn.issuer(), signIn.client()).refresh(signIn.refreshToken());
        } catch (SignInRejectedException e) {
            throw new IOException(e.getMessage() + "; sign in again with 'fabric operator login'", e);
        }
        OidcSession session =
                OidcSession.of(signIn.issuer(), signIn.client(), tokens.refreshToken(), signIn.recheckSeconds());
        OperatorCredentialFile refreshed =
                new OperatorCredentialFile(cluster, managers, authority, tokens.idToken(), session);
        refreshed.write(file);
        return refreshed;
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

    public OperatorCredentialFile withManagers(List<String> addresses) {
        return new OperatorCredentialFile(cluster, addresses, authority, credential, signIn);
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
