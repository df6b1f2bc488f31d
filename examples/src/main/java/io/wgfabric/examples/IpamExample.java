package io.wgfabric.examples;

import io.wgfabric.api.Fabric;
import io.wgfabric.test.InMemoryFabric;
import io.wgfabric.test.TestPeer;

/** Reserves an address for a node, which leases it when it joins. */
public final class IpamExample {
    private IpamExample() {}

    public static void main(String[] arguments) {
        try (Fabric fabric = InMemoryFabric.start()) {
            fabric.ipam().reserve("db", "10.120.0.50");
            new TestPeer("db").join(fabric);
            for (var entry : fabric.ipam().addresses()) {
                System.out.println(entry.address() + " " + entry.state() + " " + entry.name());
            }
        }
    }
}
