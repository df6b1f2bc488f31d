package io.wgfabric.agent.wireguard;

import io.wgfabric.api.net.PublicKey;
import java.util.Set;

/** The observed state of this node's WireGuard interfaces: the main one and, during a key rotation, the spare. */
public record ObservedWireGuardState(ObservedInterface main, ObservedInterface spare) {
    /** The index of the main WireGuard interface, which carries all traffic outside key rotations. It always exists. */
    public static final int MAIN = 0;

    /** The index of the spare WireGuard interface, which exists only during a key rotation. */
    public static final int SPARE = 1;

    /** Returns the state of the WireGuard interface with index {@link #MAIN} or {@link #SPARE}. */
    public ObservedInterface slot(int slot) {
        return slot == MAIN ? main : spare;
    }

    public ObservedWireGuardState filterPeers(Set<PublicKey> keys) {
        return new ObservedWireGuardState(main.filterPeers(keys), spare.filterPeers(keys));
    }
}
