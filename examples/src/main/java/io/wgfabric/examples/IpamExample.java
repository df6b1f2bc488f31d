package io.wgfabric.examples;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.EmbeddedFabric;
import io.wgfabric.core.Ipam;
import io.wgfabric.test.TestPeer;
import java.util.List;

/** Reserves an address for a node, which leases it when it joins. */
public final class IpamExample {
    private IpamExample() {}

    public static void main(String[] arguments) {
        try (var fabric = EmbeddedFabric.inMemory(List.of(Prefix.parse("10.20.0.0/16")))) {
            Ipam ipam = fabric.ipam();
            Address address = Address.parse("10.20.0.50");
            var reserved = ipam.reserve(Actor.application("shop"), new RequestId("db-1"), address, new NodeName("db"));
            System.out.println(reserved.toCompletableFuture().join().state());
            new TestPeer("db").join(fabric);
            var leases = ipam.leases().toCompletableFuture().join();
            leases.forEach(lease -> System.out.println(lease.address() + " " + lease.state()));
        }
    }
}
