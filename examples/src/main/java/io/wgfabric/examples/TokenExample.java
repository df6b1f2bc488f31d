package io.wgfabric.examples;

import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.EmbeddedFabric;
import io.wgfabric.test.TestPeer;
import java.util.List;

/** Issues a join token, repeats the request, and admits a node. */
public final class TokenExample {
    private TokenExample() {}

    public static void main(String[] arguments) {
        try (var fabric = EmbeddedFabric.inMemory(List.of(Prefix.parse("10.20.0.0/16")))) {
            Actor shop = Actor.application("shop");
            var spec = CreateTokenRequest.builder().tags("edge").build();
            var issued = fabric.tokens().issue(shop, new RequestId("order-1"), spec);
            var retried = fabric.tokens().issue(shop, new RequestId("order-1"), spec);
            String token = issued.toCompletableFuture().join().text();
            String again = retried.toCompletableFuture().join().text();
            System.out.println("same token: " + token.equals(again));
            System.out.println(new TestPeer("box-1").join(fabric, token).tags());
        }
    }
}
