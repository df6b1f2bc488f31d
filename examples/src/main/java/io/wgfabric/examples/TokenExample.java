package io.wgfabric.examples;

import io.wgfabric.api.Fabric;
import io.wgfabric.test.InMemoryFabric;
import io.wgfabric.test.TestPeer;

/** Issues a join token, repeats the call, and admits a node. */
public final class TokenExample {
    private TokenExample() {}

    public static void main(String[] arguments) {
        try (Fabric fabric = InMemoryFabric.start()) {
            Fabric order = fabric.withIdempotencyKey("order-17");
            var issued = order.tokens().issue(token -> token.tags("edge"));
            var repeated = order.tokens().issue(token -> token.tags("edge"));
            System.out.println("same token: " + issued.token().equals(repeated.token()));
            var node = new TestPeer("box-1").join(fabric, issued.token());
            System.out.println(node.tags());
        }
    }
}
