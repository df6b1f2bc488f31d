package io.wgfabric.agent.internal.backend;

import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.PeerConfig;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.PresharedKey;
import io.wgfabric.protocol.internal.crypto.SecretBuffer;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Parses the output of {@code wg show … dump} and encodes the input of {@code wg setconf} and {@code wg addconf}. */
final class WgToolCodec {
    private static final String NONE = "(none)";
    private static final int PEER_COLUMNS = 8;

    /** The maximum size of a configuration passed to {@code wg}. */
    private static final int MAX_BYTES = 1 << 20;

    private static final int KEY_CHARACTERS = 44;

    private WgToolCodec() {}

    /**
     * Returns a {@code wg} configuration that replaces the private key and all peers. The listen port stays the same.
     */
    static byte[] encodeReset(WireGuardChange.SetPrivateKey change) {
        SecretBuffer config = newConfigBuffer()
                .append("[Interface]\nPrivateKey = ")
                .appendAndWipe(change.key().secretBase64())
                .append("\nListenPort = " + change.listenPort() + '\n');
        change.peers().forEach(peer -> appendPeer(config, peer));
        return config.drainOrThrow();
    }

    static SecretBuffer newConfigBuffer() {
        return new SecretBuffer(MAX_BYTES);
    }

    static void appendPeer(SecretBuffer config, PeerConfig peer) {
        config.append("[Peer]\nPublicKey = " + peer.key() + '\n');
        if (!peer.presharedKey().isNone()) {
            config.append("PresharedKey = ")
                    .appendAndWipe(peer.presharedKey().secretBase64())
                    .append("\n");
        }
        if (peer.endpoint() != null) {
            config.append("Endpoint = " + peer.endpoint() + '\n');
        }
        if (peer.keepaliveSeconds() > 0) {
            config.append("PersistentKeepalive = " + peer.keepaliveSeconds() + '\n');
        }
        if (!peer.allowedIps().isEmpty()) {
            config.append("AllowedIPs = " + join(peer.allowedIps()) + '\n');
        }
    }

    static String join(Set<Prefix> prefixes) {
        return prefixes.stream().map(Prefix::toString).collect(Collectors.joining(","));
    }

    /**
     * Parses the output of {@code wg show … dump}. Overwrites the secrets in {@code dump}, so that no string holds
     * them.
     */
    static WireGuardState parse(byte[] dump) {
        return parse(dump, null);
    }

    /** Parses the output of {@code wg show dump}. A non-null {@code peerFilter} selects the peers to keep. */
    static WireGuardState parse(byte[] dump, @Nullable Set<PublicKey> peerFilter) {
        int pos = 0;
        while (pos < dump.length && dump[pos] != '\t') {
            dump[pos++] = ' ';
        }
        List<PresharedKey> psks = extractPresharedKeys(dump);
        List<String> lines = new String(dump, StandardCharsets.US_ASCII).lines().toList();
        if (lines.isEmpty()) {
            throw new NetworkConfigException("'wg show dump' produced no output");
        }
        String[] interfaceColumns = lines.get(0).split("\t", -1);
        Map<PublicKey, ObservedPeerState> peers = new HashMap<>();
        Set<String> peerKeys = peerFilter == null
                ? null
                : peerFilter.stream().map(PublicKey::toString).collect(Collectors.toSet());
        for (String line : lines.subList(1, lines.size())) {
            if (peerKeys != null && !peerKeys.contains(line.substring(0, Math.max(0, line.indexOf('\t'))))) {
                continue;
            }
            String[] columns = line.split("\t", -1);
            PublicKey key = columns.length < PEER_COLUMNS ? null : UapiCodec.readOrNull(columns[0], PublicKey::parse);
            if (key != null) {
                peers.put(key, parsePeer(columns, psks));
            }
        }
        return new WireGuardState(parseKey(interfaceColumns[1]), Integer.parseInt(interfaceColumns[2]), peers);
    }

    /**
     * Extracts the PSKs from {@code wg show dump} output. Each PSK, in the second column of a peer line, is overwritten
     * with its index in the returned list.
     */
    private static List<PresharedKey> extractPresharedKeys(byte[] dump) {
        List<PresharedKey> keys = new ArrayList<>();
        int lineStart = indexOf(dump, 0, '\n') + 1;
        while (lineStart < dump.length) {
            int start = indexOf(dump, lineStart, '\t') + 1;
            int end = indexOf(dump, start, '\t');
            if (end - start == KEY_CHARACTERS && end < indexOf(dump, lineStart, '\n') && dump[end - 1] == '=') {
                byte[] text = Arrays.copyOfRange(dump, start, end);
                byte[] key = Base64.getDecoder().decode(text);
                keys.add(PresharedKey.of(key));
                Arrays.fill(text, (byte) 0);
                Arrays.fill(key, (byte) 0);
                UapiCodec.overwrite(dump, start, KEY_CHARACTERS, keys.size() - 1);
            }
            lineStart = indexOf(dump, lineStart, '\n') + 1;
        }
        return keys;
    }

    /** Returns the index of the next occurrence of the character, or the array length if there is none. */
    private static int indexOf(byte[] text, int from, char target) {
        int pos = from;
        while (pos < text.length && text[pos] != target) {
            pos++;
        }
        return pos;
    }

    private static @Nullable PublicKey parseKey(String text) {
        return text.equals(NONE) ? null : PublicKey.parse(text);
    }

    private static ObservedPeerState parsePeer(String[] columns, List<PresharedKey> psks) {
        Set<Prefix> allowedIps = new TreeSet<>();
        if (!columns[3].equals(NONE)) {
            for (String prefix : columns[3].split(",", -1)) {
                Optional.ofNullable(UapiCodec.readOrNull(prefix, Prefix::parse)).ifPresent(allowedIps::add);
            }
        }
        long handshake = Long.parseLong(columns[4]);
        return new ObservedPeerState(
                allowedIps,
                UapiCodec.parseEndpoint(columns[2]),
                columns[7].equals("off") ? 0 : Integer.parseInt(columns[7]),
                handshake == 0 ? null : Instant.ofEpochSecond(handshake),
                Long.parseLong(columns[5]),
                Long.parseLong(columns[6]),
                columns[1].equals(NONE) ? PresharedKey.NONE : psks.get(Integer.parseInt(columns[1])));
    }
}
