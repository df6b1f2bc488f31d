package io.wgfabric.agent;

import io.wgfabric.agent.wireguard.PresharedKey;
import io.wgfabric.agent.wireguard.PrivateKey;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.ClusterId;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeKeys;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Role;
import io.wgfabric.api.StateVersion;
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
 * Stores what a node knows of itself, in a folder that only its owner reads. {@code node.json} is written last when a
 * node joins: while it is missing, the node has not joined.
 *
 * <p>Not thread-safe, except for the methods for the configuration, {@link #believe} and all methods that read: those
 * may be called beside the rest.
 */
public final class NodeStore {
    /** The name of the socket in a data folder at which the node that runs takes commands. */
    public static final String COMMAND_SOCKET = "command.sock";

    private static final Logger LOGGER = System.getLogger(NodeStore.class.getName());
    private static final String IDENTITY = "node.json";
    private static final String JOINING = "joining.json";
    private static final String WIREGUARD = "wireguard.json";
    private static final String PRESHARED = "preshared.json";
    private static final String NETMAP = "netmap.jws";
    private static final String SEEN = "seen.json";
    private static final String TLS_KEY = "tls.key";
    private static final String TLS_PUBLIC = "tls.pub";
    private static final String TLS_CERTIFICATE = "tls.crt";
    private static final String AUTHORITIES = "authorities.json";

    /**
     * The identity of this node, and the settings that it got when it joined.
     *
     * @param interfaceName the interface of the main plane; null for a manager that takes no part in the mesh
     * @param managers {@code HOST:PORT} as known at the join; the netmap has newer ones
     * @param advertise where others reach this node, as told by the operator; null to find out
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

    /** The private keys in Base64; the file is the node's own key file. */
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

    /** @param key the key in Base64 */
    private record StoredPairKey(PeerPair pair, String key) {
        @Override
        public String toString() {
            return "StoredPairKey[" + pair + "]";
        }
    }

    /** @param token SHA-256 of the token that the attempt was made with */
    private record Joining(RequestId request, String token) {}

    /** The least length, in bytes, with which a full configuration counts when its deltas are compared with it. */
    private static final long MIN_BASE = 16 << 10;

    private final Path folder;
    private Map<SignedNetmap, VerifiedNetmap> handedOver = Map.of();
    private final Remembered<X509Certificate> certificate =
            new Remembered<>(TLS_CERTIFICATE, file -> Certificates.decode(Bytes.of(file)));
    private final Remembered<TrustBundle> authorities = new Remembered<>(AUTHORITIES, this::authorities);

    /**
     * The length of the full configuration in the file, and of all that is good in the file, in bytes; 0 while not
     * known.
     */
    private long netmapBase;

    private long netmapEnd;

    public NodeStore(Path folder) {
        this.folder = folder;
    }

    public Path folder() {
        return folder;
    }

    public boolean hasJoined() {
        return Files.exists(folder.resolve(IDENTITY));
    }

    /**
     * Returns the files with this node's secrets: whoever reads them can act as this node. Not all of them are always
     * there.
     */
    public List<Path> secretFiles() {
        return List.of(folder.resolve(WIREGUARD), folder.resolve(PRESHARED), folder.resolve(TLS_KEY));
    }

    /** Whether a join may be under way: its request id is stored. */
    boolean isJoining() {
        return Files.exists(folder.resolve(JOINING));
    }

    /** @throws IOException if the node has not joined, or its files cannot be read; the message says what to do */
    public Identity identity() throws IOException {
        if (!hasJoined()) {
            boolean manager = Files.exists(folder.resolve("settings.json"));
            throw new IOException(
                    manager
                            ? folder + " is a manager's; its own node is in " + folder.resolve("node")
                                    + ", and 'fabric node' acts on it"
                            : "no node has joined from " + folder + "; join first, or name its folder with --data");
        }
        return read(IDENTITY, Identity.class);
    }

    /** Makes what a join needs: keys, and a request id that an interrupted attempt with the same token reuses. */
    public RequestId beginJoin(String tokenHash) throws IOException {
        AtomicFiles.makeFolder(folder);
        if (isJoining() && Files.exists(folder.resolve(WIREGUARD)) && Files.exists(folder.resolve(TLS_PUBLIC))) {
            Joining before = read(JOINING, Joining.class);
            if (before.token().equals(tokenHash)) {
                return before.request();
            }
        }
        // An old request must not be repeated with new keys, and what an older membership saw must not count for this
        // one.
        removeAll();
        createKeys();
        KeyPair tls = KeyPairs.generateP256();
        AtomicFiles.write(folder.resolve(TLS_KEY), tls.getPrivate().getEncoded());
        AtomicFiles.write(folder.resolve(TLS_PUBLIC), tls.getPublic().getEncoded());
        Joining joining = new Joining(new RequestId(UUID.randomUUID().toString()), tokenHash);
        write(JOINING, joining);
        return joining.request();
    }

    /** The TLS keys of the join that is under way; a repeat must show the same. */
    KeyPair joiningTlsKeys() throws IOException {
        return new KeyPair(KeyPairs.decodePublic("EC", Files.readAllBytes(folder.resolve(TLS_PUBLIC))), tlsKey());
    }

    /** Makes the WireGuard keys of a node. */
    public NodeKeys createKeys() throws IOException {
        AtomicFiles.makeFolder(folder);
        WireGuardKeys keys = WireGuardKeys.generate();
        saveKeys(keys);
        return keys.publicKeys();
    }

    /**
     * Stores what a node gets when it is admitted.
     *
     * @param tlsKey the key of the certificate; it is stored in this folder and nowhere else
     * @param netmap null while the node waits for approval
     */
    public void completeJoin(
            Identity identity,
            java.security.PrivateKey tlsKey,
            Bytes certificate,
            TrustBundle authorities,
            @Nullable SignedNetmap netmap)
            throws IOException {
        AtomicFiles.write(folder.resolve(TLS_KEY), tlsKey.getEncoded());
        AtomicFiles.write(folder.resolve(TLS_CERTIFICATE), certificate.toArray());
        believe(authorities);
        if (netmap != null) {
            writeNetmap(netmap);
        }
        write(IDENTITY, identity);
        Files.deleteIfExists(folder.resolve(JOINING));
    }

    /**
     * Removes all files of the node, since it was refused or has left. Other files stay, and so does a folder that the
     * node cannot remove, such as a volume's.
     */
    public void erase() throws IOException {
        removeAll();
        try (var rest = Files.list(folder)) {
            if (rest.findAny().isPresent()) {
                return;
            }
        } catch (NoSuchFileException e) {
            return;
        }
        try {
            Files.delete(folder);
        } catch (FileSystemException e) {
            LOGGER.log(Level.DEBUG, "an empty folder stays: {0}", e.getMessage());
        }
    }

    /**
     * Removes the files of the node. Those that say that it has joined or joins go first: without them the rest counts
     * for nothing.
     */
    private void removeAll() throws IOException {
        for (String name : List.of(
                IDENTITY,
                COMMAND_SOCKET,
                JOINING,
                WIREGUARD,
                PRESHARED,
                Gateway.FILE,
                NETMAP,
                SEEN,
                TLS_KEY,
                TLS_PUBLIC,
                TLS_CERTIFICATE,
                AUTHORITIES,
                HostMemory.EXIT,
                HostMemory.FORWARDING,
                HostMemory.OFFERED,
                HostMemory.NAMED,
                HostMemory.OUTSIDE)) {
            delete(name);
        }
    }

    public java.security.PrivateKey tlsKey() throws IOException {
        return KeyPairs.decodePrivate("EC", Files.readAllBytes(folder.resolve(TLS_KEY)));
    }

    public X509Certificate certificate() throws IOException {
        return certificate.get();
    }

    /** The authorities of its cluster that it believes. */
    public TrustBundle authorities() throws IOException {
        return authorities.get();
    }

    private TrustBundle authorities(byte[] file) throws IOException {
        try {
            return TrustBundle.of(List.of(read(AUTHORITIES, file, CaCertificate[].class)));
        } catch (CryptoException e) {
            throw damaged(AUTHORITIES, e);
        }
    }

    /** Returns the authorities that the node believes, for callers in the middle of a TLS handshake. */
    public TrustBundle believed() {
        try {
            return authorities();
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }

    /** Believes these authorities from now on, and no others. */
    public synchronized void believe(TrustBundle authorities) throws IOException {
        write(AUTHORITIES, authorities.entries().toArray(CaCertificate[]::new));
    }

    /** Believes these authorities if they are of a later step than those that are believed when they are written. */
    synchronized void believeIfLater(TrustBundle offered) throws IOException {
        if (offered.isNewerThan(authorities())) {
            believe(offered);
        }
    }

    /** Stores the certificate that follows the present one, for the same key. */
    public void saveCertificate(X509Certificate certificate) throws IOException {
        AtomicFiles.write(
                folder.resolve(TLS_CERTIFICATE),
                Certificates.encode(certificate).toArray());
    }

    /** The public halves of the WireGuard keys. */
    public NodeKeys publicKeys() throws IOException {
        return keys().publicKeys();
    }

    WireGuardKeys keys() throws IOException {
        StoredKeys stored = read(WIREGUARD, StoredKeys.class);
        try {
            return new WireGuardKeys(
                    decode(stored.main()),
                    decode(stored.spare()),
                    stored.nextMain() == null ? null : decode(stored.nextMain()),
                    stored.nextSpare() == null ? null : decode(stored.nextSpare()));
        } catch (IllegalArgumentException e) {
            throw damaged(WIREGUARD, e);
        }
    }

    void saveKeys(WireGuardKeys keys) throws IOException {
        write(
                WIREGUARD,
                new StoredKeys(
                        encode(keys.main()),
                        encode(keys.spare()),
                        keys.nextMain() == null ? null : encode(keys.nextMain()),
                        keys.nextSpare() == null ? null : encode(keys.nextSpare())));
    }

    /** Returns the pre-shared keys that the node was given. */
    Map<PeerPair, PresharedKey> pairKeys() throws IOException {
        if (!Files.exists(folder.resolve(PRESHARED))) {
            return Map.of();
        }
        Map<PeerPair, PresharedKey> keys = new HashMap<>();
        try {
            for (StoredPairKey stored : read(PRESHARED, StoredPairKey[].class)) {
                keys.put(stored.pair(), PresharedKey.of(Base64.getDecoder().decode(stored.key())));
            }
        } catch (IllegalArgumentException e) {
            throw damaged(PRESHARED, e);
        }
        return Map.copyOf(keys);
    }

    void savePairKeys(Map<PeerPair, PresharedKey> keys) throws IOException {
        StoredPairKey[] stored = keys.entrySet().stream()
                .map(each -> new StoredPairKey(
                        each.getKey(),
                        Base64.getEncoder().encodeToString(each.getValue().secretBytes())))
                .toArray(StoredPairKey[]::new);
        write(PRESHARED, stored);
    }

    /**
     * Returns the newest configuration that was verified: a full one from the file's first line, and the deltas that
     * followed it, one from each further line. A last line without an end is left out: the node died while it wrote it.
     * Empty before the first.
     */
    public Optional<SignedNetmap> netmap() throws IOException {
        String text;
        try {
            text = new String(Files.readAllBytes(folder.resolve(NETMAP)), StandardCharsets.UTF_8);
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
        int end = text.indexOf('\n');
        if (end < 0) {
            return Optional.of(SignedNetmap.of(text));
        }
        String whole = text.substring(end + 1, text.lastIndexOf('\n') + 1);
        return Optional.of(
                new SignedNetmap(text.substring(0, end), whole.lines().toList()));
    }

    /** Returns when the newest configuration was stored; empty before the first. */
    Optional<Instant> configuredAt() throws IOException {
        try {
            return Optional.of(Files.getLastModifiedTime(folder.resolve(NETMAP)).toInstant());
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    /**
     * Stores a configuration, and its edition in a second file too: that one still counts if the first cannot be
     * verified, as with a wrong clock.
     */
    synchronized void saveNetmap(SignedNetmap netmap, StateVersion edition) throws IOException {
        writeNetmap(netmap);
        write(SEEN, edition);
    }

    private void writeNetmap(SignedNetmap netmap) throws IOException {
        AtomicFiles.write(folder.resolve(NETMAP), text(netmap));
        keepNetmap(netmap);
    }

    /** Notes how much of the stored file is good; the next delta overwrites the rest. */
    synchronized void keepNetmap(SignedNetmap netmap) {
        netmapBase = netmap.base().length() + 1L;
        netmapEnd = text(netmap).length;
    }

    private static byte[] text(SignedNetmap netmap) {
        StringBuilder text = new StringBuilder(netmap.base()).append('\n');
        netmap.deltas().forEach(delta -> text.append(delta).append('\n'));
        return text.toString().getBytes(StandardCharsets.UTF_8);
    }

    /** Stores a delta after the good part of the file; it is on the disk once this returns. */
    synchronized void appendDelta(String line) throws IOException {
        if (netmapEnd == 0) {
            throw new IOException("there is no configuration that a delta could follow");
        }
        // The line feed before it is written once more: a file of an earlier version has none.
        ByteBuffer bytes = ByteBuffer.wrap(("\n" + line + "\n").getBytes(StandardCharsets.UTF_8));
        long at = netmapEnd - 1;
        try (FileChannel file = FileChannel.open(folder.resolve(NETMAP), StandardOpenOption.WRITE)) {
            file.truncate(netmapEnd);
            file.position(at);
            while (bytes.hasRemaining()) {
                file.write(bytes);
            }
            file.force(true);
        } catch (IOException e) {
            throw new IOException("cannot write " + folder.resolve(NETMAP) + ": " + e.getMessage(), e);
        }
        netmapEnd = at + bytes.limit();
    }

    /** Keeps the configuration that a join has verified, for the agent that follows in this process. */
    synchronized void handOver(SignedNetmap signed, VerifiedNetmap verified) {
        handedOver = Map.of(signed, verified);
    }

    /** Returns what was handed over, once, if it is what is stored. */
    synchronized Optional<VerifiedNetmap> takeOver(SignedNetmap stored) {
        Optional<VerifiedNetmap> verified = Optional.ofNullable(handedOver.get(stored));
        handedOver = Map.of();
        return verified;
    }

    /** Returns the length of the deltas, in lengths of the full configuration. */
    synchronized double growth() {
        return netmapBase == 0 ? 0 : (double) (netmapEnd - netmapBase) / Math.max(netmapBase, MIN_BASE);
    }

    /** Returns the newest edition that was ever admitted here. */
    StateVersion seen() throws IOException {
        StateVersion saved = Files.exists(folder.resolve(SEEN)) ? read(SEEN, StateVersion.class) : StateVersion.NONE;
        StateVersion claimed = netmap().map(SignedNetmap::unverifiedVersion).orElse(StateVersion.NONE);
        return saved.isBefore(claimed) ? claimed : saved;
    }

    private static String encode(PrivateKey key) {
        return Base64.getEncoder().encodeToString(key.secretBytes());
    }

    private static PrivateKey decode(String text) {
        return PrivateKey.of(Base64.getDecoder().decode(text));
    }

    /** Returns the part of the folder that is about this host rather than the node. */
    public HostMemory host() {
        return new HostMemory(this);
    }

    void delete(String name) throws IOException {
        Files.deleteIfExists(folder.resolve(name));
    }

    void write(String name, Object value) throws IOException {
        AtomicFiles.write(folder.resolve(name), RecordCodec.write(value));
    }

    <T> T read(String name, Class<T> type) throws IOException {
        return read(name, Files.readAllBytes(folder.resolve(name)), type);
    }

    private <T> T read(String name, byte[] bytes, Class<T> type) throws IOException {
        try {
            return RecordCodec.read(bytes, type);
        } catch (JacksonException e) {
            throw damaged(name, e);
        }
    }

    private interface Parser<T> {
        T parse(byte[] file) throws IOException;
    }

    /**
     * A file that is read with each heartbeat and each change, but hardly ever differs: it is parsed again only if it
     * does.
     */
    private final class Remembered<T> {
        private final String name;
        private final Parser<T> parser;
        private volatile @Nullable Parsed<T> last;

        Remembered(String name, Parser<T> parser) {
            this.name = name;
            this.parser = parser;
        }

        T get() throws IOException {
            byte[] file = Files.readAllBytes(folder.resolve(name));
            Parsed<T> known = last;
            if (known == null || !Arrays.equals(known.file(), file)) {
                known = new Parsed<>(file, parser.parse(file));
                last = known;
            }
            return known.value();
        }
    }

    @SuppressWarnings("ArrayRecordComponent")
    private record Parsed<T>(byte[] file, T value) {}

    private IOException damaged(String name, @Nullable Exception cause) {
        return new IOException(
                folder.resolve(name) + " is damaged; restore it from a backup, or remove the folder and join again",
                cause);
    }
}
