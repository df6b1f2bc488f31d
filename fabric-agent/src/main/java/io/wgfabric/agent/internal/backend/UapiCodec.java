package io.wgfabric.agent.internal.backend;

import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.PeerConfig;
import io.wgfabric.agent.internal.wireguard.PeerTraffic;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.PresharedKey;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.crypto.SecretBuffer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Encodes and parses UAPI, the configuration protocol of userspace WireGuard (wireguard.com/xplatform). */
public final class UapiCodec {
    private static final HexFormat HEX = HexFormat.of();
    private static final byte[] PRIVATE_KEY = ascii("private_key=");
    private static final byte[] PEER = ascii("\npublic_key=");
    private static final byte[] PRESHARED_KEY = ascii("\npreshared_key=");

    private static final byte[] RECEIVED = ascii("\nrx_bytes=");
    private static final byte[] SENT = ascii("\ntx_bytes=");
    private static final String ERRNO = "errno=";

    /** The maximum length of the errno trailer of a UAPI response. It includes the terminating empty line. */
    private static final int ERRNO_BYTES = 32;

    /** The maximum size of a UAPI request in bytes. It exceeds the batch size of {@link AbstractWireGuardBackend}. */
    private static final int MAX_BYTES = 1 << 20;

    private final SecretBuffer request = new SecretBuffer(MAX_BYTES).append("set=1\n");

    private UapiCodec() {}

    public static byte[] encodePeerChanges(List<WireGuardChange.PeerChange> changes) {
        UapiCodec codec = new UapiCodec();
        changes.forEach(codec::append);
        return codec.request.append("\n").drainOrThrow();
    }

    public static byte[] encodeListenPort(int port) {
        return ascii("set=1\nlisten_port=" + port + "\n\n");
    }

    /**
     * Returns the request that sets a private key and replaces all peers. The old peers are removed first, so an
     * interrupted transaction leaves either the old key or no peer with a stale handshake.
     */
    public static byte[] encodeReset(PrivateKey key, List<PeerConfig> peers) {
        UapiCodec codec = new UapiCodec();
        codec.appendLine("replace_peers", true);
        codec.request.append("private_key=").appendAndWipe(key.secretHex()).append("\n");
        peers.forEach(codec::appendPeer);
        return codec.request.append("\n").drainOrThrow();
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private void appendLine(String name, Object value) {
        request.append(name + '=' + value + '\n');
    }

    private void selectExistingPeer(PublicKey key) {
        appendLine("public_key", HEX.formatHex(key.bytes()));
        appendLine("update_only", true);
    }

    private void appendPresharedKey(PresharedKey key) {
        request.append("preshared_key=").appendAndWipe(key.secretHex()).append("\n");
    }

    private void appendPeer(PeerConfig peer) {
        appendLine("public_key", HEX.formatHex(peer.key().bytes()));
        if (!peer.presharedKey().isNone()) {
            appendPresharedKey(peer.presharedKey());
        }
        if (peer.endpoint() != null) {
            appendLine("endpoint", peer.endpoint());
        }
        peer.allowedIps().forEach(prefix -> appendLine("allowed_ip", prefix));
        if (peer.keepaliveSeconds() > 0) {
            appendKeepalive(peer.key(), peer.keepaliveSeconds());
        }
    }

    /**
     * Sets the keepalive interval twice. After switching one on, wireguard-go sends a keepalive to every later peer of
     * the request, until it reads another interval. That would wake idle pairs.
     */
    private void appendKeepalive(PublicKey key, int seconds) {
        appendLine("persistent_keepalive_interval", seconds);
        selectExistingPeer(key);
        appendLine("persistent_keepalive_interval", seconds);
    }

    private void append(WireGuardChange.PeerChange change) {
        switch (change) {
            case WireGuardChange.AddPeer add -> appendPeer(add.peer());
            case WireGuardChange.AddAllowedIps add -> {
                selectExistingPeer(add.key());
                add.added().forEach(prefix -> appendLine("allowed_ip", prefix));
            }
            case WireGuardChange.ReplaceAllowedIps replace -> {
                selectExistingPeer(replace.key());
                appendLine("replace_allowed_ips", true);
                replace.allowedIps().forEach(prefix -> appendLine("allowed_ip", prefix));
            }
            case WireGuardChange.SetEndpoint set -> {
                selectExistingPeer(set.key());
                appendLine("endpoint", set.endpoint());
            }
            case WireGuardChange.SetKeepalive set -> {
                selectExistingPeer(set.key());
                appendKeepalive(set.key(), set.seconds());
            }
            case WireGuardChange.SetPresharedKey set -> {
                selectExistingPeer(set.key());
                appendPresharedKey(set.presharedKey());
            }
            case WireGuardChange.RemovePeer remove -> {
                selectExistingPeer(remove.key());
                appendLine("remove", true);
            }
        }
    }

    /**
     * Returns the error number at the end of a UAPI response. It is 0 on success, and -1 if the response is truncated.
     */
    static int errno(byte[] response) {
        int from = Math.max(0, response.length - ERRNO_BYTES);
        String end = new String(response, from, response.length - from, StandardCharsets.US_ASCII);
        int start = end.lastIndexOf(ERRNO);
        if (start < 0) {
            return -1;
        }
        return Math.abs(Integer.parseInt(end.substring(start + ERRNO.length()).trim()));
    }

    /**
     * Parses the response to a UAPI {@code get} request. Overwrites all secrets in the response array.
     *
     * @param derivePublicKey derives the public key from the private key bytes, which it must not retain
     */
    public static WireGuardState parse(byte[] response, Function<byte[], PublicKey> derivePublicKey) {
        PublicKey publicKey = extractPublicKey(response, derivePublicKey);
        List<PresharedKey> psks = extractPresharedKeys(response);
        int port = 0;
        Map<PublicKey, ObservedPeerState> peers = new HashMap<>();
        PeerBuilder peer = null;
        for (String line :
                new String(response, StandardCharsets.US_ASCII).lines().toList()) {
            int equals = line.indexOf('=');
            String name = equals < 0 ? line : line.substring(0, equals);
            String value = line.substring(equals + 1);
            if (name.equals("public_key")) {
                if (peer != null) {
                    peers.put(peer.key, peer.toPeer());
                }
                peer = new PeerBuilder(PublicKey.of(HEX.parseHex(value)));
            } else if (name.equals("listen_port")) {
                port = Integer.parseInt(value);
            } else if (peer != null) {
                peer.read(name, value, psks);
            }
        }
        if (peer != null) {
            peers.put(peer.key, peer.toPeer());
        }
        return new WireGuardState(publicKey, port, peers);
    }

    /** Parses only the counters in the response to a {@code get} request, and overwrites the response with zeros. */
    static Map<PublicKey, PeerTraffic> parseTraffic(byte[] response) {
        Map<PublicKey, PeerTraffic> traffic = new HashMap<>();
        for (int peer = valueAfter(response, 0, PEER);
                peer < response.length;
                peer = valueAfter(response, peer, PEER)) {
            traffic.put(
                    PublicKey.of(
                            HEX.parseHex(new String(response, peer, 2 * PublicKey.BYTES, StandardCharsets.US_ASCII))),
                    new PeerTraffic(numberAfter(response, peer, RECEIVED), numberAfter(response, peer, SENT)));
        }
        Arrays.fill(response, (byte) 0);
        return traffic;
    }

    /** Returns the position that follows the next occurrence of a name, or the length of the response. */
    private static int valueAfter(byte[] response, int from, byte[] name) {
        int pos = from;
        for (int matched = 0; matched < name.length && pos < response.length; pos++) {
            matched = response[pos] == name[matched] ? matched + 1 : 0;
        }
        return pos;
    }

    private static long numberAfter(byte[] response, int from, byte[] name) {
        long number = 0;
        for (int pos = valueAfter(response, from, name); pos < response.length && isDigit(response[pos]); pos++) {
            number = 10 * number + response[pos] - '0';
        }
        return number;
    }

    private static @Nullable PublicKey extractPublicKey(byte[] response, Function<byte[], PublicKey> derivePublicKey) {
        int digits = 2 * PrivateKey.BYTES;
        int start = PRIVATE_KEY.length;
        boolean present = response.length >= start + digits
                && Arrays.equals(response, 0, start, PRIVATE_KEY, 0, PRIVATE_KEY.length);
        if (!present) {
            return null;
        }
        byte[] secret = new byte[PrivateKey.BYTES];
        int anyBitSet = 0;
        for (int i = 0; i < secret.length; i++) {
            secret[i] = (byte) (Character.digit(response[start + 2 * i], 16) << 4
                    | Character.digit(response[start + 2 * i + 1], 16));
            anyBitSet |= secret[i];
        }
        Arrays.fill(response, start, start + digits, (byte) '0');
        try {
            return anyBitSet == 0 ? null : derivePublicKey.apply(secret);
        } finally {
            Arrays.fill(secret, (byte) 0);
        }
    }

    /** Returns a copy of a UAPI response with only the given peers. The original is overwritten with zeros. */
    static byte[] filterPeers(byte[] response, Set<PublicKey> keys) {
        Set<ByteBuffer> hexKeys = new HashSet<>();
        keys.forEach(key -> hexKeys.add(ByteBuffer.wrap(ascii(HEX.formatHex(key.bytes())))));
        SecretBuffer filtered = new SecretBuffer(response.length);
        int digits = 2 * PublicKey.BYTES;
        int from = 0;
        boolean include = true;
        for (int pos = 0; pos + PEER.length + digits < response.length; pos++) {
            if (response[pos] == '\n'
                    && response[pos + 2] == PEER[2]
                    && Arrays.equals(response, pos, pos + PEER.length, PEER, 0, PEER.length)) {
                filtered.append(response, from, include ? pos - from : 0);
                from = pos;
                include = hexKeys.contains(ByteBuffer.wrap(response, pos + PEER.length, digits));
                pos += PEER.length + digits - 1;
            } else if (isDigit(response[pos + PEER.length - 1])) {
                // The prefix contains no digit, so it cannot start at any position up to this one.
                pos += PEER.length - 1;
            }
        }
        filtered.append(response, from, include ? response.length - from : 1);
        Arrays.fill(response, (byte) 0);
        return Objects.requireNonNull(filtered.drain());
    }

    private static boolean isDigit(byte character) {
        return character >= '0' && character <= '9';
    }

    /**
     * Extracts the pre-shared keys from a response. Each key is overwritten with its index, so that no string holds a
     * secret.
     */
    private static List<PresharedKey> extractPresharedKeys(byte[] response) {
        int digits = 2 * PresharedKey.BYTES;
        List<PresharedKey> keys = new ArrayList<>();
        for (int pos = 0; pos + PRESHARED_KEY.length + digits < response.length; pos++) {
            int start = pos + PRESHARED_KEY.length;
            if (response[pos] == '\n'
                    && response[start + digits] == '\n'
                    && Arrays.equals(response, pos, start, PRESHARED_KEY, 0, PRESHARED_KEY.length)) {
                keys.add(PresharedKey.fromHex(response, start));
                overwrite(response, start, digits, keys.size() - 1);
                pos = start + digits - 1;
            }
        }
        return keys;
    }

    /** Erases a key from WireGuard's output. Overwrites the key with {@code number}, padded with zeros. */
    static void overwrite(byte[] text, int start, int length, int number) {
        int remaining = number;
        for (int pos = start + length - 1; pos >= start; pos--) {
            text[pos] = (byte) ('0' + remaining % 10);
            remaining /= 10;
        }
    }

    /** Parses an endpoint as printed by WireGuard, dropping any link-local zone. Returns null if there is none. */
    static @Nullable Endpoint parseEndpoint(String text) {
        int zone = text.indexOf('%');
        int end = text.indexOf(']');
        String plain = zone > 0 && end > zone ? text.substring(0, zone) + text.substring(end) : text;
        return plain.equals("(none)") ? null : readOrNull(plain, Endpoint::parse);
    }

    /** Returns null for a value of an unknown form. Its peer must still be listed, or it could not be removed. */
    static <T> @Nullable T readOrNull(String text, Function<String, T> parser) {
        try {
            return parser.apply(text);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    static Prefix parsePrefix(String text) {
        return text.indexOf('/') < 0 ? Address.parse(text).toPrefix() : Prefix.parse(text);
    }

    private static final class PeerBuilder {
        private final PublicKey key;
        private final Set<Prefix> allowedIps = new TreeSet<>();
        private @Nullable Endpoint endpoint;
        private int keepaliveSeconds;
        private PresharedKey presharedKey = PresharedKey.NONE;
        private long handshakeSeconds;
        private long handshakeNanos;
        private long receivedBytes;
        private long sentBytes;

        PeerBuilder(PublicKey key) {
            this.key = key;
        }

        /** @param psks the PSKs, by the index that replaced each of them */
        void read(String name, String value, List<PresharedKey> psks) {
            switch (name) {
                case "allowed_ip" ->
                    Optional.ofNullable(readOrNull(value, UapiCodec::parsePrefix))
                            .ifPresent(allowedIps::add);
                case "endpoint" -> endpoint = parseEndpoint(value);
                case "persistent_keepalive_interval" -> keepaliveSeconds = Integer.parseInt(value);
                case "last_handshake_time_sec" -> handshakeSeconds = Long.parseLong(value);
                case "last_handshake_time_nsec" -> handshakeNanos = Long.parseLong(value);
                case "rx_bytes" -> receivedBytes = Long.parseLong(value);
                case "tx_bytes" -> sentBytes = Long.parseLong(value);
                case "preshared_key" -> {
                    if (value.length() == 2 * PresharedKey.BYTES) {
                        presharedKey = psks.get(Integer.parseInt(value));
                    }
                }
                default -> {
                    // Ignore the protocol version and unknown keys.
                }
            }
        }

        ObservedPeerState toPeer() {
            Instant handshake = handshakeSeconds == 0 && handshakeNanos == 0
                    ? null
                    : Instant.ofEpochSecond(handshakeSeconds, handshakeNanos);
            return new ObservedPeerState(
                    allowedIps, endpoint, keepaliveSeconds, handshake, receivedBytes, sentBytes, presharedKey);
        }
    }
}
