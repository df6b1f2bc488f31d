package io.wgfabric.agent.internal.backend;

import static io.wgfabric.agent.internal.TestFixtures.assertFailsWith;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.PeerConfig;
import io.wgfabric.agent.internal.wireguard.PeerTraffic;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.PresharedKey;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

class WireGuardCodecsTest {
    private static final String PRIVATE = "iEmNBTIndwDBC2Lk36UbLiOIppz7Rf2wBPkjdKZ+Q10=";
    private static final PublicKey PUBLIC = PublicKey.parse("uF+amUP5ij8J1n2GtC4JmVIlisBpJRW4+OlH0GXN3Gc=");
    private static final PublicKey PEER = PublicKey.of(new byte[] {
        1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30,
        31, 32
    });
    private static final String PEER_HEX = HexFormat.of().formatHex(PEER.bytes());
    private static final Prefix V4 = Prefix.parse("100.64.0.2/32");
    private static final Prefix V6 = Prefix.parse("fd77::2/128");

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static String text(byte[] ascii) {
        return new String(ascii, StandardCharsets.US_ASCII);
    }

    private static PrivateKey key() {
        return PrivateKey.of(Base64.getDecoder().decode(PRIVATE));
    }

    @Test
    void parsesUapiResponseAndWipesPrivateKey() {
        String hex = text(key().secretHex());
        byte[] response = ascii("private_key=" + hex + "\nlisten_port=51820\npublic_key=" + PEER_HEX
                + "\npreshared_key=00\nprotocol_version=1\nendpoint=[fe80::1%3]:51820\nlast_handshake_time_sec=7\n"
                + "last_handshake_time_nsec=9\ntx_bytes=11\nrx_bytes=13\npersistent_keepalive_interval=25\n"
                + "allowed_ip=100.64.0.2/32\nallowed_ip=fd77::2/128\nerrno=0\n\n");
        WireGuardState state = parse(response);
        assertEquals(PUBLIC, state.publicKey());
        assertEquals(51820, state.listenPort());
        ObservedPeerState peer = new ObservedPeerState(
                Set.of(V4, V6), Endpoint.parse("[fe80::1]:51820"), 25, Instant.ofEpochSecond(7, 9), 13, 11);
        assertEquals(peer, state.peers().get(PEER));
        assertFalse(text(response).contains(hex));
        assertEquals(0, UapiCodec.errno(response));
        assertEquals(98, UapiCodec.errno(ascii("errno=-98\n\n")));
        assertEquals(-1, UapiCodec.errno(ascii("listen_port=1\n")));
    }

    @Test
    void parsesAndWipesPsksInBothFormats() {
        PresharedKey key = PresharedKey.of(HexFormat.of().parseHex("5e".repeat(32)));
        String hex = text(key.secretHex());
        byte[] response = ascii("private_key=" + "0".repeat(64) + "\npublic_key=" + "11".repeat(32)
                + "\npreshared_key=" + "0".repeat(64) + "\npublic_key="
                + HexFormat.of().formatHex(PUBLIC.bytes())
                + "\npreshared_key=" + hex + "\nerrno=0\n\n");
        WireGuardState userspace = parse(response);
        assertEquals(
                new ObservedPeerState(Set.of(), null, 0, null, 0, 0, key),
                userspace.peers().get(PUBLIC));
        assertEquals(2, userspace.peers().size());
        assertFalse(text(response).contains(hex));

        String base64 = text(key.secretBase64());
        byte[] dump = ascii(PRIVATE + "\t" + PUBLIC + "\t51820\toff\n" + PEER
                + "\t(none)\t(none)\t(none)\t0\t0\t0\toff\n" + PUBLIC + "\t" + base64
                + "\t(none)\t(none)\t0\t0\t0\toff\n");
        WireGuardState tool = WgToolCodec.parse(dump);
        assertEquals(
                new ObservedPeerState(Set.of(), null, 0, null, 0, 0, key),
                tool.peers().get(PUBLIC));
        assertEquals(
                new ObservedPeerState(Set.of(), null, 0, null, 0, 0),
                tool.peers().get(PEER));
        String scrubbed = text(dump);
        assertFalse(scrubbed.contains("\t" + base64), scrubbed);
        assertFalse(tool.toString().contains(base64), tool.toString());
    }

    @Test
    void encodesPsksInBothFormats() {
        PresharedKey key = PresharedKey.of(HexFormat.of().parseHex("5e".repeat(32)));
        String hex = text(key.secretHex());
        PeerConfig peer = new PeerConfig(PEER, Set.of(V4), null, 0, key);
        assertEquals(
                "set=1\npublic_key=" + PEER_HEX + "\npreshared_key=" + hex + "\nallowed_ip=100.64.0.2/32\npublic_key="
                        + PEER_HEX + "\nupdate_only=true\npreshared_key=" + "0".repeat(64) + "\n\n",
                text(UapiCodec.encodePeerChanges(List.of(
                        new WireGuardChange.AddPeer(0, peer),
                        new WireGuardChange.SetPresharedKey(0, PEER, PresharedKey.NONE)))));
        assertEquals(
                "[Interface]\nPrivateKey = " + PRIVATE + "\nListenPort = 51820\n[Peer]\nPublicKey = " + PEER
                        + "\nPresharedKey = " + text(key.secretBase64()) + "\nAllowedIPs = 100.64.0.2/32\n",
                text(WgToolCodec.encodeReset(new WireGuardChange.SetPrivateKey(0, key(), 51820, List.of(peer)))));
        assertFalse(peer.toString().contains(hex), peer.toString());
    }

    private static WireGuardState parse(byte[] response) {
        return UapiCodec.parse(response, secret -> PrivateKey.of(secret).publicKey());
    }

    @Test
    void newUserspaceInterfaceHasNoKeyOrPort() {
        WireGuardState state = parse(ascii("errno=0\n\n"));
        assertNull(state.publicKey());
        assertEquals(0, state.listenPort());
        assertTrue(state.peers().isEmpty());
    }

    @Test
    void encodesPeerChangesAsOneTransaction() {
        List<WireGuardChange.PeerChange> changes = List.of(
                new WireGuardChange.AddPeer(0, new PeerConfig(PEER, Set.of(V4), Endpoint.parse("192.0.2.1:1"), 25)),
                new WireGuardChange.SetKeepalive(0, PEER, 0),
                new WireGuardChange.RemovePeer(0, PUBLIC));
        String expected = """
                set=1
                public_key=%1$s
                endpoint=192.0.2.1:1
                allowed_ip=100.64.0.2/32
                persistent_keepalive_interval=25
                public_key=%1$s
                update_only=true
                persistent_keepalive_interval=25
                public_key=%1$s
                update_only=true
                persistent_keepalive_interval=0
                public_key=%1$s
                update_only=true
                persistent_keepalive_interval=0
                public_key=%2$s
                update_only=true
                remove=true

                """.formatted(PEER_HEX, HexFormat.of().formatHex(PUBLIC.bytes()));
        assertEquals(expected, text(UapiCodec.encodePeerChanges(changes)));
    }

    @Test
    void parsesWgDumpAndWipesPrivateKey() {
        byte[] dump = ascii(PRIVATE + "\t" + PUBLIC + "\t51820\toff\n" + PEER
                + "\t(none)\t192.0.2.1:1\t100.64.0.2/32,fd77::2/128\t7\t13\t11\t25\n" + PUBLIC
                + "\t(none)\t(none)\t(none)\t0\t0\t0\toff\n");
        WireGuardState state = WgToolCodec.parse(dump);
        assertEquals(PUBLIC, state.publicKey());
        assertEquals(
                new ObservedPeerState(
                        Set.of(V4, V6), Endpoint.parse("192.0.2.1:1"), 25, Instant.ofEpochSecond(7), 13, 11),
                state.peers().get(PEER));
        assertEquals(
                new ObservedPeerState(Set.of(), null, 0, null, 0, 0),
                state.peers().get(PUBLIC));
        assertFalse(text(dump).contains(PRIVATE));
    }

    @Test
    void wgConfigIncludesListenPort() {
        WireGuardChange.SetPrivateKey change = new WireGuardChange.SetPrivateKey(
                0, key(), 51820, List.of(new PeerConfig(PEER, Set.of(V4, V6), null, 0)));
        assertEquals(
                "[Interface]\nPrivateKey = " + PRIVATE + "\nListenPort = 51820\n[Peer]\nPublicKey = " + PEER
                        + "\nAllowedIPs = 100.64.0.2/32,fd77::2/128\n",
                text(WgToolCodec.encodeReset(change)));
    }

    @Test
    void spareInterfaceNameIncrementsTrailingNumber() {
        assertEquals("wgf1", InterfaceNames.of("wgf0").spare());
        assertEquals("wgf10", InterfaceNames.of("wgf9").spare());
        assertEquals("wg008", InterfaceNames.of("wg007").spare());
        assertEquals("fabric1", InterfaceNames.of("fabric").spare());
        assertEquals("fifteen-letter1", InterfaceNames.of("fifteen-letter0").spare());
        for (String invalid : List.of("", "fifteen-letters", "sixteen-letters0", "-wg0", "wg/0", "wg 0", "..")) {
            assertThrows(IllegalArgumentException.class, () -> InterfaceNames.of(invalid), invalid);
        }
    }

    @Test
    @Timeout(10)
    void uapiRequestTimesOutWithoutResponse(@TempDir Path tempDir) throws IOException {
        Path path = tempDir.resolve("silent.sock");
        try (ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            server.bind(UnixDomainSocketAddress.of(path));
            UapiSocket socket = new UapiSocket(path, Duration.ofMillis(100));
            assertFailsWith(NetworkConfigException.class, "in 100 ms", socket::get);
        }
        assertFalse(new UapiSocket(path, Duration.ofMillis(100)).isListening());
    }

    @Test
    void rejectsOversizedSubprocessOutput() {
        Executable flood = () -> new ProcessRunner(List.of()).run("sh", "-c", "head -c 20000000 /dev/zero");
        assertFailsWith(NetworkConfigException.class, "exceeds the size limit", flood);
    }

    @Test
    void readsCountersAndWipesTheResponse() {
        String peer = "public_key=%s\npreshared_key=%1$s\ntx_bytes=%d\nrx_bytes=%d\n";
        String first = "01".repeat(32);
        String second = "fe".repeat(32);
        byte[] response = ("listen_port=1\n" + peer.formatted(first, 0, 92) + peer.formatted(second, 1L << 40, 7)
                        + "errno=0\n\n")
                .getBytes(StandardCharsets.US_ASCII);
        assertEquals(
                Map.of(
                        PublicKey.of(HexFormat.of().parseHex(first)),
                        new PeerTraffic(92, 0),
                        PublicKey.of(HexFormat.of().parseHex(second)),
                        new PeerTraffic(7, 1L << 40)),
                UapiCodec.parseTraffic(response));
        assertArrayEquals(new byte[response.length], response);
    }
}
