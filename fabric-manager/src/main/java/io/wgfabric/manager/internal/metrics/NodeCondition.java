package io.wgfabric.manager.internal.metrics;

import java.util.Locale;

/** The values of the {@code condition} label of {@code fabric_node_condition}. */
enum NodeCondition {
    TUNNEL_DOWN,
    UNFILTERED,
    RECONCILE_FAILING,
    SUBNET_UNREACHABLE,
    NETMAP_DRIFT,
    NETMAP_REJECTED,
    KEY_ROTATING;

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
