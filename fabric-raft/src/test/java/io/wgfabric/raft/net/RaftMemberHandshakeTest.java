package io.wgfabric.raft.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.raft.GoldenFiles;
import java.io.IOException;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class RaftMemberHandshakeTest {

    /** Tests that the handshake encoding is stable. Different versions exchange handshakes in a rolling upgrade. */
    @Test
    void encodingMatchesGoldenFile() throws Exception {
        RaftMemberHandshake handshake =
                new RaftMemberHandshake("c-1.2", "m1", 0x0102030405060708L, -2, "10.0.0.1", 7800);
        assertEquals(handshake, RaftMemberHandshake.decode(handshake.encode()));
        GoldenFiles.check("connection/Greeting", handshake, handshake.encode());
    }

    @Test
    void rejectsTruncatedHandshakeAndUnknownVersion() {
        byte[] encoded = new RaftMemberHandshake("c", "m", 1, 2, "h", 3).encode();
        byte[] truncated = Arrays.copyOf(encoded, 5);
        assertThrows(IOException.class, () -> RaftMemberHandshake.decode(truncated));
        encoded[0] = 2;
        assertThrows(IOException.class, () -> RaftMemberHandshake.decode(encoded));
    }
}
