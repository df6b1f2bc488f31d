package io.wgfabric.examples;

import io.wgfabric.api.Fabric;
import io.wgfabric.test.InMemoryFabric;
import io.wgfabric.test.TestPeer;

/** Creates a tenant, and admits a node to it. */
public final class TenantExample {
    private TenantExample() {}

    public static void main(String[] arguments) {
        try (Fabric fabric = InMemoryFabric.start()) {
            fabric.policy().update(policy -> policy.allow("tenant:*", "tag:api", "tcp/443"));
            fabric.tenants().create("acme");
            var issued = fabric.tokens().issue(token -> token.tenant("acme"));
            var node = new TestPeer("box-1").join(fabric, issued.token());
            System.out.println(node.name());
        }
    }
}
