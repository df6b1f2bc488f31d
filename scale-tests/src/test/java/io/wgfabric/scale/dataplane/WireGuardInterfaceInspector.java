package io.wgfabric.scale.dataplane;

import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Reads the keys configured on a node's WireGuard interfaces. Kernel interfaces are queried with {@code wg}. Userspace
 * interfaces are queried over their socket, which takes under a millisecond, so a small machine can poll twenty nodes
 * continuously.
 */
final class WireGuardInterfaceInspector {
    private static final List<String> NAMES = List.of("wgf0", "wgf1");
    private static final byte[] GET_REQUEST = "get=1\n\n".getBytes(StandardCharsets.US_ASCII);
    private static final String PUBLIC_KEY_PREFIX = "public_key=";

    private WireGuardInterfaceInspector() {}

    /** Returns the public keys of all peers on both of the node's WireGuard interfaces. */
    static Set<String> peerKeys(NodeDriver node) {
        Set<String> keys = new HashSet<>();
        boolean userspace = false;
        for (String name : NAMES) {
            Path socket = node.host().socketDirectory().resolve(name + ".sock");
            if (Files.exists(socket)) {
                userspace = true;
                keys.addAll(peerKeysFromSocket(socket));
            }
        }
        return userspace ? keys : peerKeysFromWg(node);
    }

    static boolean exist(NodeDriver node) {
        return node.host().interfaces().stream().anyMatch(candidate -> NAMES.contains(candidate.name()));
    }

    /**
     * Returns a node's pre-shared keys, keyed by peer public key. Reads only the main interface and omits peers without
     * a PSK.
     */
    static Map<String, String> presharedKeys(NodeDriver node) {
        Map<String, String> keys = new HashMap<>();
        String output = node.host()
                .runChecked("wg", "show", NAMES.get(0), "preshared-keys")
                .out();
        output.lines().forEach(line -> {
            String[] columns = line.split("\t", 2);
            if (!columns[1].equals("(none)")) {
                keys.put(columns[0], columns[1]);
            }
        });
        return keys;
    }

    private static Set<String> peerKeysFromWg(NodeDriver node) {
        String output = node.host().run("wg", "show", "all", "peers").out();
        return output.lines().map(line -> line.split("\t", 2)[1]).collect(Collectors.toSet());
    }

    /** Reads peer keys from a WireGuard control socket. The interface used for key rotation may vanish meanwhile. */
    private static Set<String> peerKeysFromSocket(Path socket) {
        StringBuilder response = new StringBuilder();
        try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            channel.connect(UnixDomainSocketAddress.of(socket));
            channel.write(ByteBuffer.wrap(GET_REQUEST));
            ByteBuffer buffer = ByteBuffer.allocate(1 << 16);
            while (response.indexOf("\n\n") < 0 && channel.read(buffer) >= 0) {
                buffer.flip();
                response.append(StandardCharsets.US_ASCII.decode(buffer));
                buffer.clear();
            }
        } catch (IOException e) {
            if (socket.endsWith(NAMES.get(1) + ".sock")) {
                return Set.of();
            }
            throw new TestClusterException("cannot query WireGuard socket " + socket + ": " + e.getMessage(), e);
        }
        if (!response.toString().contains("errno=0")) {
            throw new TestClusterException("WireGuard socket " + socket + " returned an error");
        }
        return response.toString()
                .lines()
                .filter(line -> line.startsWith(PUBLIC_KEY_PREFIX))
                .map(line -> Base64.getEncoder()
                        .encodeToString(HexFormat.of().parseHex(line.substring(PUBLIC_KEY_PREFIX.length()))))
                .collect(Collectors.toSet());
    }

    /** Kills a node's userspace WireGuard with kill -9, which also removes its interfaces. */
    static void kill(NodeDriver node) {
        node.host().processes().stream()
                .filter(candidate -> candidate.info().command().orElse("").endsWith("wireguard-go"))
                .forEach(ProcessHandle::destroyForcibly);
        node.run("ip", "link", "delete", NodeDriver.INTERFACE);
        Await.until(
                "the WireGuard interfaces of " + node + " to disappear",
                () -> node.publicKey().isEmpty());
    }
}
