package io.wgfabric.client.internal.identity;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.remedy.RemediableIOException;
import io.wgfabric.api.internal.remedy.RemedyAction;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.ClusterTrustManager;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.storage.FileErrors;
import io.wgfabric.protocol.internal.storage.SecretFileCipher;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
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

    /** The directory beside a manager's own credential file, whose node has the key if the file is encrypted. */
    public static final String NODE_DIRECTORY = "node";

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
        return SecretFileCipher.withoutKey(file.resolveSibling(NODE_DIRECTORY));
    }

    public static OperatorCredentialFile read(Path file, SecretFileCipher cipher) throws IOException {
        if (Files.isDirectory(file)) {
            throw new IOException(file + " is a directory; specify an operator credential file, such as operator.json");
        }
        try {
            return parse(cipher.read(file), file.toString());
        } catch (NoSuchFileException e) {
            throw new RemediableIOException(
                    "operator credential file " + file + " not found; specify another",
                    RemedyAction.CHOOSE_CREDENTIAL.with(),
                    e);
        } catch (AccessDeniedException e) {
            throw new RemediableIOException(
                    "cannot read " + file
                            + ": permission denied; run as the file's owner, or select another credential",
                    RemedyAction.CHOOSE_CREDENTIAL.with(),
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

    public TrustBundle trustBundle() {
        return TrustBundle.of(Certificates.decode(caCertificate));
    }

    /**
     * Returns a trust manager for the cluster's managers. If one proves that this CA has cross-signed a new CA, that is saved in
     * the file, so that it survives the CA rotation.
     */
    public ClusterTrustManager trustFollowingRotations(Path file) {
        TrustBundle bundle = trustBundle();
        return new ClusterTrustManager(
                        () -> bundle, cluster, identity -> identity.role() == NodeRole.MGMT, InstantSource.system())
                .withNewCaListener(newCa -> saveCa(newCa, file));
    }

    private static void saveCa(X509Certificate newCa, Path file) {
        try {
            update(file, current -> current.withCa(Certificates.encode(newCa)));
        } catch (IOException e) {
            String message = "Cannot add the new CA to {0}: {1}; replace the file with that of a new credential";
            System.getLogger(OperatorCredentialFile.class.getName())
                    .log(System.Logger.Level.WARNING, message, file, FileErrors.reason(e));
        }
    }

    /** Returns a client that presents this credential, through the proxy that the environment names. */
    public ControlPlaneClient connect(ClusterTrustManager trust) {
        return new ControlPlaneClient(TlsContexts.context(trust), managers, credential);
    }
}
