package io.wgfabric.protocol.internal.storage;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.protocol.internal.crypto.CaCertificate;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stores a node's identity, TLS key, certificate and trust bundle. Read methods may be called concurrently with any
 * other method. Trust bundle updates are serialized per instance, so a manager and its agent must share one.
 */
public final class IdentityStore {
    /**
     * The node's identity and the settings with which it joined.
     *
     * @param interfaceName the main WireGuard interface, or null for a userspace peer or a manager without a tunnel
     * @param managers {@code HOST:PORT} of the managers at join time; the netmap has the current ones
     * @param mainPort the WireGuard port that a peer publishes; a manager's current one is in its server settings
     * @param advertise the configured address at which other nodes reach this node, or null to detect it
     */
    public record Identity(
            ClusterId cluster,
            NodeId node,
            NodeName name,
            NodeRole role,
            List<String> managers,
            @Nullable String interfaceName,
            int mainPort,
            int sparePort,
            @Nullable String advertise) {
        /** Returns whether this node is a peer with its own network stack instead of an interface on the host. */
        public boolean runsInUserspace() {
            return role == NodeRole.PEER && interfaceName == null;
        }

        public Identity withPorts(int main, int spare) {
            return new Identity(cluster, node, name, role, managers, interfaceName, main, spare, advertise);
        }
    }

    private final NodeDataDirectory directory;
    private final CachedFile<X509Certificate> certificate =
            new CachedFile<>(NodeDataFileName.TLS_CERTIFICATE, bytes -> Certificates.decode(Bytes.of(bytes)));
    private final CachedFile<TrustBundle> trustBundle =
            new CachedFile<>(NodeDataFileName.TRUST_BUNDLE, this::parseTrustBundle);

    public IdentityStore(Path directory) {
        this(new NodeDataDirectory(directory));
    }

    public IdentityStore(NodeDataDirectory directory) {
        this.directory = directory;
    }

    public NodeDataDirectory directory() {
        return directory;
    }

    public boolean hasJoined() {
        return directory.exists(NodeDataFileName.IDENTITY);
    }

    /** Returns the node's identity. Throws if the node has not joined or its files cannot be read. */
    public Identity identity() throws IOException {
        if (!hasJoined()) {
            Path path = directory.path();
            boolean manager = Files.exists(path.resolve("settings.json"));
            throw new IOException(
                    manager
                            ? path + " is a manager's data directory; this command works only on peers"
                            : "no joined node found in " + path
                                    + "; join a cluster first, or specify the data directory with --data");
        }
        requireReadableFormat();
        return directory.read(NodeDataFileName.IDENTITY, Identity.class);
    }

    /**
     * Throws if the node joined with software whose files this build cannot read. Call it before reading any of them.
     */
    public void requireReadableFormat() throws IOException {
        if (hasJoined()) {
            new FormatMarker(directory).requireReadable();
        }
    }

    /** Stores the identity, which marks the node as joined. */
    public void saveIdentity(Identity identity) throws IOException {
        if (!hasJoined()) {
            new FormatMarker(directory).markCurrent();
        }
        directory.write(NodeDataFileName.IDENTITY, identity);
    }

    public void saveTlsKey(PrivateKey key) throws IOException {
        directory.writeBytes(NodeDataFileName.TLS_KEY, key.getEncoded());
    }

    public PrivateKey tlsKey() throws IOException {
        return KeyPairs.decodePrivate("EC", directory.readBytes(NodeDataFileName.TLS_KEY));
    }

    public X509Certificate certificate() throws IOException {
        return certificate.get();
    }

    public TrustBundle trustBundle() throws IOException {
        return trustBundle.get();
    }

    private TrustBundle parseTrustBundle(byte[] bytes) throws IOException {
        try {
            return TrustBundle.of(
                    List.of(directory.decode(NodeDataFileName.TRUST_BUNDLE, bytes, CaCertificate[].class)));
        } catch (CryptoException e) {
            throw directory.corruptFile(NodeDataFileName.TRUST_BUNDLE, e);
        }
    }

    /** Returns the trusted CA certificates. Throws only unchecked exceptions, for use during a TLS handshake. */
    public TrustBundle trustedCas() {
        try {
            return trustBundle();
        } catch (IOException e) {
            throw new UncheckedIOException(FileErrors.describe(e), e);
        }
    }

    /** Like {@link #trustedCas}, but outlasts the deletion of the file, so that a running node can still reach a manager. */
    public TrustBundle lastTrustedCas() {
        ParsedFile<TrustBundle> last = trustBundle.last;
        return last == null || directory.exists(NodeDataFileName.TRUST_BUNDLE) ? trustedCas() : last.value();
    }

    public synchronized void saveTrustBundle(TrustBundle trustBundle) throws IOException {
        directory.write(NodeDataFileName.TRUST_BUNDLE, trustBundle.entries().toArray(CaCertificate[]::new));
        // Updates the copy in memory, which must not keep a CA that is no longer trusted.
        var unused = trustBundle();
    }

    /** Replaces the stored trust bundle (the trusted CA certificates) if the given one is newer. */
    public synchronized void saveTrustBundleIfNewer(TrustBundle candidate) throws IOException {
        if (candidate.isNewerThan(trustBundle())) {
            saveTrustBundle(candidate);
        }
    }

    public void saveCertificate(Bytes certificate) throws IOException {
        directory.writeBytes(NodeDataFileName.TLS_CERTIFICATE, certificate.toArray());
    }

    private interface FileParser<T> {
        T parse(byte[] bytes) throws IOException;
    }

    /** A frequently read file that is parsed again only when its contents change. */
    private final class CachedFile<T> {
        private final NodeDataFileName file;
        private final FileParser<T> parser;
        private volatile @Nullable ParsedFile<T> last;

        CachedFile(NodeDataFileName file, FileParser<T> parser) {
            this.file = file;
            this.parser = parser;
        }

        T get() throws IOException {
            byte[] bytes = directory.readBytes(file);
            ParsedFile<T> cached = last;
            if (cached == null || !Arrays.equals(cached.bytes(), bytes)) {
                cached = new ParsedFile<>(bytes, parser.parse(bytes));
                last = cached;
            }
            return cached.value();
        }
    }

    @SuppressWarnings("ArrayRecordComponent")
    private record ParsedFile<T>(byte[] bytes, T value) {}
}
