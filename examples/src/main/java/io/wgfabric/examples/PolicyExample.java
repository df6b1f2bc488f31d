package io.wgfabric.examples;

import io.wgfabric.api.Fabric;
import io.wgfabric.test.InMemoryFabric;
import io.wgfabric.test.TestPeer;

/** Adds a rule to the access policy, and checks its effect. */
public final class PolicyExample {
    private PolicyExample() {}

    public static void main(String[] arguments) {
        try (Fabric fabric = InMemoryFabric.start()) {
            new TestPeer("web-1").join(fabric);
            new TestPeer("db").join(fabric);
            fabric.policy().update(policy -> policy.allow("node:web-1", "node:db", "tcp/5432"));
            var database = fabric.policy().explain("web-1", "db", "tcp/5432");
            var ssh = fabric.policy().explain("web-1", "db", "tcp/22");
            System.out.println(database.allowed());
            System.out.println(ssh.allowed());
        }
    }
}
