package io.wgfabric.agent.internal.wireguard;

import io.wgfabric.api.net.PublicKey;
import java.util.Set;

/** The observed state of this node's WireGuard interfaces. The spare exists only during a key rotation. */
public record ObservedWireGuardState(ObservedInterfaceState main, ObservedInterfaceState spare) {
    /** The number that stands for the WireGuard interface in normal use. Key rotations use a second one. */
    public static final int MAIN = 0;

    /** The index of the node's second (spare) WireGuard interface. It exists only during a key rotation. */
    public static final int SPARE = 1;

    /** Returns the state of one of the node's two WireGuard interfaces, {@link #MAIN} or {@link #SPARE}. */
    public ObservedInterfaceState slot(int slot) {
        return slot == MAIN ? main : spare;
    }

    public ObservedWireGuardState filterPeers(Set<PublicKey> keys) {
        return new ObservedWireGuardState(main.filterPeers(keys), spare.filterPeers(keys));
    }
}
