package io.wgfabric.scale.policy;

import io.wgfabric.api.net.Address;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;

/** A host with one address of each family. */
public interface DualStackHost {
    NamespaceTestHost host();

    Address v4();

    Address v6();

    /** Gives this host two more addresses, to which only the given neighbor has a route. */
    default void addRoutedAddresses(Address v4, Address v6, NamespaceTestHost router) {
        host().sh("ip addr add $1 dev lo; ip addr add $2 dev lo", v4, v6);
        router.sh("ip route add $1 via $2; ip route add $3 via $4", v4, v4(), v6, v6());
    }
}
