package io.wgfabric.manager.server;

import io.wgfabric.agent.AtomicFiles;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.ClusterId;
import io.wgfabric.core.codec.Json;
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
 * The file that an operator's commands need: where the managers are, how to verify them, and his credential. Whoever
 * can read the file has the credential, so only its owner may read it.
 *
 * @param managers {@code HOST:PORT} of REST interfaces
 * @param authority the cluster's authority, DER: its own certificate, or the one from the authority before it
 * @param signIn null for an operator; a person's credential is an ID token
 */
public record OperatorFile(
        ClusterId cluster,
        List<String> managers,
        Bytes authority,
        String credential,
        @Nullable SignIn signIn) {
    /**
     * A person's sign-in at the identity provider.
     *
     * @param refreshToken null if the provider gives none
     * @param renewAt when the credential is replaced, by this machine's clock
     */
    public record SignIn(
            String issuer, String client, @Nullable String refreshToken, long recheckSeconds, Instant renewAt) {
        /** The longest use of an ID token; providers let them live for a minute or more. */
        private static final long MAX_USE_SECONDS = 30;

        /** Returns the sign-in whose ID token was issued just now. */
        public static SignIn of(String issuer, String client, @Nullable String refreshToken, long recheckSeconds) {
            Instant renewAt = Instant.now().plusSeconds(Math.min(MAX_USE_SECONDS, recheckSeconds / 2));
            return new SignIn(issuer, client, refreshToken, recheckSeconds, renewAt);
        }

        @Override
        public String toString() {
            return "SignIn[" + issuer + "]";
        }
    }

    /** Makes the file of an operator, whose credential lasts until it is revoked. */
    public OperatorFile(ClusterId cluster, List<String> managers, Bytes authority, String credential) {
        this(cluster, managers, authority, credential, null);
    }

    /**
     * Returns this file with a credential that is good now. A person's is renewed at the identity provider, and stored.
     *
     * @throws IOException if the provider refuses or fails; the message says what to do
     */
    OperatorFile renewed(Path file) throws IOException {
        if (signIn == null || signIn.refreshToken() == null || Instant.now().isBefore(signIn.renewAt())) {
            return this;
        }
        OpenIdClient.Tokens tokens;
        try {
            tokens = OpenIdClient.discover(signIn.issuer(), signIn.client()).refresh(signIn.refreshToken());
        } catch (SignInRejectedException e) {
            throw new IOException(e.getMessage() + "; sign in again: fabric operator login", e);
        }
        OperatorFile next = new OperatorFile(
                cluster,
                managers,
                authority,
                tokens.idToken(),
                SignIn.of(signIn.issuer(), signIn.client(), tokens.refreshToken(), signIn.recheckSeconds()));
        next.write(file);
        return next;
    }

    /** @throws IOException if the file cannot be read; the message says what to do */
    public static OperatorFile read(Path file) throws IOException {
        try {
            return Json.mapper().readValue(Files.readAllBytes(file), OperatorFile.class);
        } catch (NoSuchFileException e) {
            throw new IOException("there is no file " + file + "; name another with --context", e);
        } catch (AccessDeniedException e) {
            throw new IOException("no right to read " + file + "; run as its owner, or name another --context", e);
        } catch (JacksonException e) {
            throw new IOException(file + " is no operator's file, or is damaged", e);
        }
    }

    /** Returns this file with the authority that follows. */
    OperatorFile withAuthority(Bytes next) {
        return new OperatorFile(cluster, managers, next, credential, signIn);
    }

    /** Returns this file with the places of the managers now. */
    OperatorFile withManagers(List<String> now) {
        return new OperatorFile(cluster, now, authority, credential, signIn);
    }

    /**
     * Writes the file in one step, readable for its owner alone; if it is a link, the file behind the link is written.
     */
    void write(Path file) throws IOException {
        AtomicFiles.write(file.toRealPath(), Json.mapper().writeValueAsBytes(this));
    }

    @Override
    public String toString() {
        return "OperatorFile[" + cluster + "]";
    }
}
