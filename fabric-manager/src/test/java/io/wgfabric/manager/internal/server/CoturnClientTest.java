package io.wgfabric.manager.internal.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that coturn's STUN client (RFC 5389) works with the manager's STUN server. */
@Timeout(60)
@Tag("interop")
class CoturnClientTest {
    private static final Pattern REFLEXIVE = Pattern.compile("UDP reflexive addr: (\\S+):(\\d+)");

    @Test
    void coturnClientDiscoversReflexiveAddress() throws IOException, InterruptedException {
        String address = "127.0.0.1";
        try (StunServer server = StunServer.start(address, 0)) {
            Process client = new ProcessBuilder(
                            "turnutils_stunclient", "-p", String.valueOf(server.port()), "-L", address, address)
                    .redirectErrorStream(true)
                    .start();
            String output;
            try {
                assertTrue(client.waitFor(20, TimeUnit.SECONDS), "timed out waiting for turnutils_stunclient to exit");
                output = new String(client.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            } finally {
                client.destroyForcibly();
            }
            Matcher reflexive = REFLEXIVE.matcher(output);

            assertTrue(reflexive.find(), output);
            assertEquals(address, reflexive.group(1), output);
            int port = Integer.parseInt(reflexive.group(2));
            assertTrue(port > 0 && port != server.port(), output);
        }
    }
}
