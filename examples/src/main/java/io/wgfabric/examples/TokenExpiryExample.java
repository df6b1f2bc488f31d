package io.wgfabric.examples;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricException;
import io.wgfabric.test.InMemoryFabric;
import io.wgfabric.test.TestClock;
import io.wgfabric.test.TestPeer;
import java.time.Duration;

/** Advances a test clock until a join token has expired. */
public final class TokenExpiryExample {
    private TokenExpiryExample() {}

    public static void main(String[] arguments) {
        TestClock clock = new TestClock();
        try (Fabric fabric = InMemoryFabric.builder().clock(clock).startAs("test")) {
            String token = fabric.tokens().issue().token();
            clock.advance(Duration.ofDays(1));
            new TestPeer("box-1").join(fabric, token);
        } catch (FabricException e) {
            System.out.println(e.type());
        }
    }
}
