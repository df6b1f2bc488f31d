package io.wgfabric.jgroups.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.jgroups.GoldenFiles;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class GreetingTest {

    /** Managers of two versions greet each other while a cluster is upgraded. */
    @Test
    void bytesStayAsTheyAre() throws Exception {
        Greeting greeting = new Greeting("c-1.2", "m1", 0x0102030405060708L, -2, "10.0.0.1", 7800);
        assertEquals(greeting, Greeting.decode(greeting.encode()));
        GoldenFiles.check("connection/Greeting", greeting, greeting.encode());
    }

    @Test
    void otherVersionOrHalfAGreeting_isRefused() {
        byte[] other = new Greeting("c", "m", 1, 2, "h", 3).encode();
        byte[] half = new byte[5];
        System.arraycopy(other, 0, half, 0, half.length);
        assertThrows(IOException.class, () -> Greeting.decode(half));
        other[0] = 2;
        assertThrows(IOException.class, () -> Greeting.decode(other));
    }
}
