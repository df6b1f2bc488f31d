package io.wgfabric.agent;

import io.wgfabric.agent.system.AtomicFiles;
import io.wgfabric.agent.wireguard.PresharedKey;
import io.wgfabric.agent.wireguard.PrivateKey;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.common.Role;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.node.NodeKeys;
import io.wgfabric.core.codec.RecordCodec;
import io.wgfabric.core.crypto.CaCertificate;
import io.wgfabric.core.crypto.Certificates;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.crypto.KeyPairs;
import io.wgfabric.core.crypto.TrustBundle;
import io.wgfabric.core.netmap.SignedNetmap;
import io.wgfabric.core.netmap.VerifiedNetmap;
import io.wgfabric.core.wire.PresharedKeyRequest.PeerPair;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * Stores a node's identity, keys and netmap in a data directory that only its owner can read. {@code node.json} is
 * written last during a join, so its presence marks the node as joined.
 *
 * <p>Not thread-safe, except that the netmap methods, {@link #saveTrustBundle} and all read methods may be called
 * concurrently with the others.
 */
public final class NodeStore {
    /** The name of the socket in the data directory on which a running node accepts commands. */
    public static final String COMMAND_SOCKET = "command.sock";

    private static final Logger LOGGER = System.getLogger(NodeStore.class.getName());
    private static final String IDENTITY_FILE = "node.json";
    private static final String PENDING_JOIN_FILE = "joining.json";
    private static final String WIREGUARD_KEYS_FILE = "wireguard.json";
    private static final String PSK_FILE = "preshared.json";
    private static final String NETMAP_FILE = "netmap.jws";
    private static final String LATEST_VERSION_FILE = "seen.json";
    private static final String TLS_KEY_FILE = "tls.key";
    private static final String TLS_PUBLIC_KEY_FILE = "tls.pub";
    private static final String TLS_CERTIFICATE_FILE = "tls.crt";
    private static final String TRUST_BUNDLE_FILE = "authorities.json";

    /**
     * The node's identity and the settings with which it joined.
     *
     * @param interfaceName the main WireGuard interface, or null for a manager that is not part of the mesh
     * @param managers {@code HOST:PORT} of the managers at join time; the netmap has the current ones
     * @param advertise the configured address at which other nodes reach this node, or null to detect it
     */
    public record Identity(
            ClusterId cluster,
            NodeId node,
            NodeName name,
            Role role,
            List<String> managers,
            @Nullable String interfaceName,
            int mainPort,
            int sparePort,
            @Nullable String advertise) {}

    /** The contents of the node's key file: its WireGuard private keys in Base64. */
    private record StoredKeys(
            String main,
            String spare,
            @Nullable String nextMain,
            @Nullable String nextSpare) {
        @Override
        public String toString() {
            return "StoredKeys";
        }
    }

    /** @param key the PSK in Base64 */
    private record StoredPresharedKey(PeerPair pair, String key) {
        @Override
        public String toString() {
            return "StoredPairKey[" + pair + "]";
        }
    }

    /** @param token the SHA-256 hash of the token used for the attempt */
    private record PendingJoin(RequestId request, String token) {}

    /** The lower bound on the full netmap size that {@link #deltaRatio} divides by. */
    private static final long MIN_BASE_BYTES = 16 << 10;

    private final Path directory;
    private Map<SignedNetmap, VerifiedNetmap> verifiedAtJoin = Map.of();
    private final CachedFile<X509Certificate> certificate =
            new CachedFile<>(TLS_CERTIFICATE_FILE, file -> Certificates.decode(Bytes.of(file)));
    private final CachedFile<TrustBundle> trustBundle = new CachedFile<>(TRUST_BUNDLE_FILE, this::trustBundle);

    /** The length in bytes of the full netmap in the file and, below, of the file's valid prefix. 0 if unknown. */
    private long baseLength;

    private long validLength;

    public NodeStore(Path directory) {
        this.directory = directory;
    }

    public Path directory() {
        return directory;
    }

    public boolean hasJoined() {
        return Files.exists(directory.resolve(IDENTITY_FILE));
    }

    /** Returns the files whose contents are enough to impersonate this node. Some of them may not exist. */
    public List<Path> secretFiles() {
        return List.of(
                directory.resolve(WIREGUARD_KEYS_FILE), directory.resolve(PSK_FILE), directory.resolve(TLS_KEY_FILE));
    }

    /** Returns whether a join may be in progress, that is, whether its request ID is stored. */
    boolean isJoining() {
        return Files.exists(directory.resolve(PENDING_JOIN_FILE));
    }

    /**
     * Returns the node's identity.
     *
     * @throws IOException if the node has not joined or its files cannot be read
     */
    public Identity identity() throws IOException {
        if (!hasJoined()) {
            boolean manager = Files.exists(directory.resolve("settings.json"));
            throw new IOException(
                    manager
                            ? directory + " is a manager's data directory; its node directory is "
                                    + directory.resolve("node") + ", which you can manage with 'fabric node'"
                            : "no joined node found in " + directory
                                    + "; join a cluster first, or specify the data directory with --data");
        }
        return read(IDENTITY_FILE, Identity.class);
    }

    /** Generates the keys and the request ID for a join. Reuses those of an interrupted attempt with the same token. */
    public RequestId beginJoin(String tokenHash) throws IOException {
        AtomicFiles.createDirectory(directory);
        if (isJoining()
                && Files.exists(directory.resolve(WIREGUARD_KEYS_FILE))
                && Files.exists(directory.resolve(TLS_PUBLIC_KEY_FILE))) {
            PendingJoin previous = read(PENDING_JOIN_FILE, PendingJoin.class);
            if (previous.token().equals(tokenHash)) {
                return previous.request();
            }
        }
        // An old request must not be retried with new keys, and state from a previous membership must not carry over.
        removeAll();
        createKeys();
        KeyPair tls = KeyPairs.generateP256();
        AtomicFiles.write(directory.resolve(TLS_KEY_FILE), tls.getPrivate().getEncoded());
        AtomicFiles.write(
                directory.resolve(TLS_PUBLIC_KEY_FILE), tls.getPublic().getEncoded());
        PendingJoin pending = new PendingJoin(new RequestId(UUID.randomUUID().toString()), tokenHash);
        write(PENDING_JOIN_FILE, pending);
        return pending.request();
    }

    /** Returns the TLS key pair of the pending join. A retry must present the same keys. */
    KeyPair pendingTlsKeys() throws IOException {
        return new KeyPair(
                KeyPairs.decodePublic("EC", Files.readAllBytes(directory.resolve(TLS_PUBLIC_KEY_FILE))), tlsKey());
    }

    /** Generates and stores the node's WireGuard keys. */
    public NodeKeys createKeys() throws IOException {
        AtomicFiles.createDirectory(directory);
        WireGuardKeys keys = WireGuardKeys.generate();
        saveKeys(keys);
        return keys.publicKeys();
    }

    /**
     * Stores the result of a successful join.
     *
     * @param tlsKey the certificate's private key, which is stored only in this directory
     * @param netmap null while the node awaits approval
     */
    public void completeJoin(
            Identity identity,
            java.security.PrivateKey tlsKey,
            Bytes certificate,
            TrustBundle trustBundle,
            @Nullable SignedNetmap netmap)
            throws IOException {
        AtomicFiles.write(directory.resolve(TLS_KEY_FILE), tlsKey.getEncoded());
        AtomicFiles.write(directory.resolve(TLS_CERTIFICATE_FILE), certificate.toArray());
        saveTrustBundle(trustBundle);
        if (netmap != null) {
            writeNetmap(netmap);
        }
        write(IDENTITY_FILE, identity);
        Files.deleteIfExists(directory.resolve(PENDING_JOIN_FILE));
    }

    /**
     * Deletes all of the node's files after it was rejected or has left. Keeps unrelated files, and the directory
     * itself if it cannot be deleted, such as a mount point.
     */
    public void erase() throws IOException {
        removeAll();
        try (var remaining = Files.list(directory)) {
            if (remaining.findAny().isPresent()) {
                return;
            }
        } catch (NoSuchFileException e) {
            return;
        }
        try {
            Files.delete(directory);
        } catch (FileSystemException e) {
            LOGGER.log(Level.DEBUG, "Cannot delete the empty data directory: {0}", e.getMessage());
        }
    }

    /**
     * Deletes the node's files, starting with those that mark it as joined or joining. Without them the others are
     * ignored.
     */
    private void removeAll() throws IOException {
        for (String name : List.of(
                IDENTITY_FILE,
                COMMAND_SOCKET,
                PENDING_JOIN_FILE,
                WIREGUARD_KEYS_FILE,
                PSK_FILE,
                DeviceGateway.FILE,
                NETMAP_FILE,
                LATEST_VERSION_FILE,
                TLS_KEY_FILE,
                TLS_PUBLIC_KEY_FILE,
                TLS_CERTIFICATE_FILE,
                TRUST_BUNDLE_FILE,
                HostSettingsStore.EXIT_NODE_FILE,
                HostSettingsStore.FORWARDING_FILE,
                HostSettingsStore.ROUTES_FILE,
                HostSettingsStore.DNS_FILE,
                HostSettingsStore.QUARANTINE_FILE)) {
            delete(name);
        }
    }

    public java.security.PrivateKey tlsKey() throws IOException {
        return KeyPairs.decodePrivate("EC", Files.readAllBytes(directory.resolve(TLS_KEY_FILE)));
    }

    public X509Certificate certificate() throws IOException {
        return certificate.get();
    }

    /** Returns the CA certificates that the node trusts. */
    public TrustBundle trustBundle() throws IOException {
        return trustBundle.get();
    }

    private TrustBundle trustBundle(byte[] file) throws IOException {
        try {
            return TrustBundle.of(List.of(read(TRUST_BUNDLE_FILE, file, CaCertificate[].class)));
        } catch (CryptoException e) {
            throw corruptFile(TRUST_BUNDLE_FILE, e);
        }
    }

    /** Returns the trust bundle without a checked exception, for use during a TLS handshake. */
    public TrustBundle trustedCas() {
        try {
            return trustBundle();
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }

    /** Replaces the trust bundle. */
    public synchronized void saveTrustBundle(TrustBundle trustBundle) throws IOException {
        write(TRUST_BUNDLE_FILE, trustBundle.entries().toArray(CaCertificate[]::new));
    }

    /** Replaces the trust bundle if the given one is from a later CA rotation step than the stored one. */
    synchronized void saveTrustBundleIfNewer(TrustBundle candidate) throws IOException {
        if (candidate.isNewerThan(trustBundle())) {
            saveTrustBundle(candidate);
        }
    }

    /** Stores a renewed certificate for the same key. */
    public void saveCertificate(X509Certificate certificate) throws IOException {
        AtomicFiles.write(
                directory.resolve(TLS_CERTIFICATE_FILE),
                Certificates.encode(certificate).toArray());
    }

    /** Returns the node's WireGuard public keys. */
    public NodeKeys publicKeys() throws IOException {
        return keys().publicKeys();
    }

    WireGuardKeys keys() throws IOException {
        StoredKeys stored = read(WIREGUARD_KEYS_FILE, StoredKeys.class);
        try {
            return new WireGuardKeys(
                    decode(stored.main()),
                    decode(stored.spare()),
                    stored.nextMain() == null ? null : decode(stored.nextMain()),
                    stored.nextSpare() == null ? null : decode(stored.nextSpare()));
        } catch (IllegalArgumentException e) {
            throw corruptFile(WIREGUARD_KEYS_FILE, e);
        }
    }

    void saveKeys(WireGuardKeys keys) throws IOException {
        write(
                WIREGUARD_KEYS_FILE,
                new StoredKeys(
                        encode(keys.main()),
                        encode(keys.spare()),
                        keys.nextMain() == null ? null : encode(keys.nextMain()),
                        keys.nextSpare() == null ? null : encode(keys.nextSpare())));
    }

    /** Returns the stored PSKs. */
    Map<PeerPair, PresharedKey> presharedKeys() throws IOException {
        if (!Files.exists(directory.resolve(PSK_FILE))) {
            return Map.of();
        }
        Map<PeerPair, PresharedKey> keys = new HashMap<>();
        try {
            for (StoredPresharedKey stored : read(PSK_FILE, StoredPresharedKey[].class)) {
                keys.put(stored.pair(), PresharedKey.of(Base64.getDecoder().decode(stored.key())));
            }
        } catch (IllegalArgumentException e) {
            throw corruptFile(PSK_FILE, e);
        }
        return Map.copyOf(keys);
    }

    void savePresharedKeys(Map<PeerPair, PresharedKey> keys) throws IOException {
        StoredPresharedKey[] stored = keys.entrySet().stream()
                .map(entry -> new StoredPresharedKey(
                        entry.getKey(),
                        Base64.getEncoder().encodeToString(entry.getValue().secretBytes())))
                .toArray(StoredPresharedKey[]::new);
        write(PSK_FILE, stored);
    }

    /**
     * Returns the latest verified netmap, or empty if there is none. The file has the full netmap on its first line and
     * one delta on each further line. An unterminated last line is the result of a crash and is ignored.
     */
    public Optional<SignedNetmap> netmap() throws IOException {
        String text;
        try {
            text = new String(Files.readAllBytes(directory.resolve(NETMAP_FILE)), StandardCharsets.UTF_8);
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
        int end = text.indexOf('\n');
        if (end < 0) {
            return Optional.of(SignedNetmap.of(text));
        }
        String completeLines = text.substring(end + 1, text.lastIndexOf('\n') + 1);
        return Optional.of(
                new SignedNetmap(text.substring(0, end), completeLines.lines().toList()));
    }

    /** Returns when the latest netmap was stored, or empty if there is none. */
    Optional<Instant> netmapModifiedAt() throws IOException {
        try {
            return Optional.of(
                    Files.getLastModifiedTime(directory.resolve(NETMAP_FILE)).toInstant());
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    /**
     * Stores a netmap, and its version in a separate file. The version still applies if the netmap cannot be verified
     * later, for example because the clock is wrong.
     */
    synchronized void saveNetmap(SignedNetmap netmap, StateVersion version) throws IOException {
        writeNetmap(netmap);
        write(LATEST_VERSION_FILE, version);
    }

    private void writeNetmap(SignedNetmap netmap) throws IOException {
        AtomicFiles.write(directory.resolve(NETMAP_FILE), serialize(netmap));
        markValidPrefix(netmap);
    }

    /** Records the length of the netmap file's valid prefix. The next delta overwrites anything after it. */
    synchronized void markValidPrefix(SignedNetmap netmap) {
        baseLength = netmap.base().length() + 1L;
        validLength = serialize(netmap).length;
    }

    private static byte[] serialize(SignedNetmap netmap) {
        StringBuilder text = new StringBuilder(netmap.base()).append('\n');
        netmap.deltas().forEach(delta -> text.append(delta).append('\n'));
        return text.toString().getBytes(StandardCharsets.UTF_8);
    }

    /** Appends a delta after the valid prefix of the netmap file and syncs it to disk. */
    synchronized void appendDelta(String line) throws IOException {
        if (validLength == 0) {
            throw new IOException("no stored netmap to append the delta to");
        }
        // Rewrite the preceding newline, because files from older versions do not end with one.
        ByteBuffer bytes = ByteBuffer.wrap(("\n" + line + "\n").getBytes(StandardCharsets.UTF_8));
        long position = validLength - 1;
        try (FileChannel file = FileChannel.open(directory.resolve(NETMAP_FILE), StandardOpenOption.WRITE)) {
            file.truncate(validLength);
            file.position(position);
            while (bytes.hasRemaining()) {
                file.write(bytes);
            }
            file.force(true);
        } catch (IOException e) {
            throw new IOException("cannot write " + directory.resolve(NETMAP_FILE) + ": " + e.getMessage(), e);
        }
        validLength = position + bytes.limit();
    }

    /** Caches the netmap verified during the join for the agent that starts next in this process. */
    synchronized void cacheVerified(SignedNetmap signed, VerifiedNetmap verified) {
        verifiedAtJoin = Map.of(signed, verified);
    }

    /** Clears the cached netmap and returns it if it matches the stored one. */
    synchronized Optional<VerifiedNetmap> pollVerified(SignedNetmap stored) {
        Optional<VerifiedNetmap> verified = Optional.ofNullable(verifiedAtJoin.get(stored));
        verifiedAtJoin = Map.of();
        return verified;
    }

    /** Returns the total size of the deltas as a multiple of the full netmap's size. */
    synchronized double deltaRatio() {
        return baseLength == 0 ? 0 : (double) (validLength - baseLength) / Math.max(baseLength, MIN_BASE_BYTES);
    }

    /** Returns the latest netmap version that this node has ever accepted. */
    StateVersion latestVersion() throws IOException {
        StateVersion saved = Files.exists(directory.resolve(LATEST_VERSION_FILE))
                ? read(LATEST_VERSION_FILE, StateVersion.class)
                : StateVersion.NONE;
        StateVersion claimed = netmap().map(SignedNetmap::unverifiedVersion).orElse(StateVersion.NONE);
        return saved.isBefore(claimed) ? claimed : saved;
    }

    private static String encode(PrivateKey key) {
        return Base64.getEncoder().encodeToString(key.secretBytes());
    }

    private static PrivateKey decode(String text) {
        return PrivateKey.of(Base64.getDecoder().decode(text));
    }

    /** Returns the store for host-specific settings. */
    public HostSettingsStore hostSettings() {
        return new HostSettingsStore(this);
    }

    void delete(String name) throws IOException {
        Files.deleteIfExists(directory.resolve(name));
    }

    void write(String name, Object value) throws IOException {
        AtomicFiles.write(directory.resolve(name), RecordCodec.write(value));
    }

    <T> T read(String name, Class<T> type) throws IOException {
        return read(name, Files.readAllBytes(directory.resolve(name)), type);
    }

    private <T> T read(String name, byte[] bytes, Class<T> type) throws IOException {
        try {
            return RecordCodec.read(bytes, type);
        } catch (JacksonException e) {
            throw corruptFile(name, e);
        }
    }

    private interface FileParser<T> {
        T parse(byte[] file) throws IOException;
    }

    /** A frequently read file that is parsed again only when its contents change. */
    private final class CachedFile<T> {
        private final String name;
        private final FileParser<T> parser;
        private volatile @Nullable ParsedFile<T> last;

        CachedFile(String name, FileParser<T> parser) {
            this.name = name;
            this.parser = parser;
        }

        T get() throws IOException {
            byte[] file = Files.readAllBytes(directory.resolve(name));
            ParsedFile<T> cached = last;
            if (cached == null || !Arrays.equals(cached.file(), file)) {
                cached = new ParsedFile<>(file, parser.parse(file));
                last = cached;
            }
            return cached.value();
        }
    }

    @SuppressWarnings("ArrayRecordComponent")
    private record ParsedFile<T>(byte[] file, T value) {}

    private IOException corruptFile(String name, @Nullable Exception cause) {
        return new IOException(
                directory.resolve(name)
                        + " is corrupt; restore it from a backup, or delete the data directory and join again",
                cause);
    }
}
