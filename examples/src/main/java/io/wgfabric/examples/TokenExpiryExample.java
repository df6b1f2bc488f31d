package io.wgfabric.examples;

import io.wgfabric.api.CommandRejectedException;
import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.EmbeddedFabric;
import io.wgfabric.test.TestClock;
import io.wgfabric.test.TestPeer;
import java.time.Duration;
import java.util.List;

/** Advances a test clock until a join token has expired. */
public final class TokenExpiryExample {
    private TokenExpiryExample() {}

    public static void main(String[] arguments) {
        TestClock clock = new TestClock();
        try (var fabric = EmbeddedFabric.inMemory(List.of(Prefix.parse("10.20.0.0/16")), clock)) {
            var spec = CreateTokenRequest.builder().build();
            var issued = fabric.tokens().issue(Actor.application("test"), new RequestId("1"), spec);
            String token = issued.toCompletableFuture().join().text();
            clock.advance(Duration.ofDays(1));
            new TestPeer("box-1").join(fabric, token);
        } catch (CommandRejectedException e) {
            System.out.println(e.rejection().reason());
        }
    }
}
