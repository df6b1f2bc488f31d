package io.wgfabric.agent.internal.backend;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.agent.internal.system.OutputNoise;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests that unknown lines and values in WireGuard's output hide no peer, which could then not be removed. */
class WireGuardOutputTest {
    private static final List<String> UNKNOWN =
            List.of("", "future=1", "jc\t4", "x".repeat(44), "a\tb\tc\td\te\tf\tg\th");

    private final PublicKey peer = PrivateKey.generate(new SecureRandom()).publicKey();

    private static byte[] withUnknownLines(String header, List<String> lines, long seed) {
        Random random = new Random(seed);
        List<String> all = new ArrayList<>(lines);
        for (int count = random.nextInt(5); count > 0; count--) {
            all.add(random.nextInt(all.size() + 1), UNKNOWN.get(random.nextInt(UNKNOWN.size())));
        }
        return (header + "\n" + String.join("\n", all) + "\n").getBytes(StandardCharsets.US_ASCII);
    }

    @Test
    void peerIsListedDespiteUnknownLinesAndValues() {
        String psk = Base64.getEncoder().encodeToString(peer.bytes());
        List<String> dump = List.of(peer + "\t" + psk + "\tvsock:3\t10.9.0.2/32,mpls:7\t0\t1\t2\toff\tfuture");
        List<String> uapi = List.of(
                "public_key=" + HexFormat.of().formatHex(peer.bytes()),
                "endpoint=vsock:3",
                "allowed_ip=mpls:7",
                "allowed_ip=10.9.0.2/32");
        for (int seed = 0; seed < 200; seed++) {
            for (WireGuardState state : List.of(
                    WgToolCodec.parse(withUnknownLines("(none)\t(none)\t51820\toff\tfuture", dump, seed)),
                    UapiCodec.parse(withUnknownLines("listen_port=51820", uapi, seed), _ -> peer))) {
                assertEquals(Set.of(peer), state.peers().keySet(), "seed " + seed);
                assertEquals(
                        Set.of(Prefix.parse("10.9.0.2/32")),
                        state.peers().values().iterator().next().allowedIps(),
                        "seed " + seed);
            }
        }
    }

    @Test
    void globalIpv6AddressIsFoundDespiteUnknownLines() {
        for (int seed = 0; seed < 200; seed++) {
            List<String> lines = new OutputNoise(seed)
                    .addLinesTo("20010db8000000000000000000000001 02 40 00 80     eth0")
                    .lines()
                    .toList();

            assertEquals(
                    List.of(true, false),
                    List.of(
                            WireGuardBackendFactory.hasIpv6(lines, Set.of("wgf0")),
                            WireGuardBackendFactory.hasIpv6(lines, Set.of("eth0"))),
                    "seed " + seed);
        }
    }
}
