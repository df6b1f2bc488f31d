package io.wgfabric.agent.internal.reconcile;

import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import io.wgfabric.protocol.internal.system.UdpPortAvailabilityChecker;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.security.SecureRandom;

/**
 * Selects the WireGuard ports on which this node listens. They are those in the netmap, unless another program has taken
 * them. Peers learn other ports from this node's connectivity checks, or use a relay. Not thread-safe.
 */
final class ListenPortSelector {
    private static final Logger LOGGER = System.getLogger(ListenPortSelector.class.getName());

    private static final int FIRST_UNPRIVILEGED_PORT = 1_024;
    private static final int LAST_PORT = 65_535;
    private static final int MAX_ATTEMPTS = 100;

    private final IdentityStore.Identity identity;

    /** Whether a netmap has listed the ports with which the agent started. */
    private boolean portsPublished;

    /** The spare port in the netmap that another program holds, or 0. */
    private int takenSparePort;

    private int substituteSparePort;

    ListenPortSelector(IdentityStore.Identity identity) {
        this.identity = identity;
    }

    /** Returns this node's netmap entry with the ports to listen on. */
    Member withLocalPorts(Member self) {
        NodeEndpoints listed = self.endpoints();
        portsPublished |= listed.mainPort() == identity.mainPort() && listed.sparePort() == identity.sparePort();
        if (identity.runsInUserspace() && !portsPublished) {
            // A userspace peer whose ports were taken starts on others, and must not need a manager to use them.
            return self.withEndpoints(new NodeEndpoints(listed.addresses(), identity.mainPort(), identity.sparePort()));
        }
        return listed.sparePort() == takenSparePort && listed.mainPort() != substituteSparePort
                ? self.withEndpoints(new NodeEndpoints(
                        listed.addresses(), listed.mainPort(), substituteSparePort, listed.reflexive()))
                : self;
    }

    /**
     * Replaces the spare port if it is the one in use. It is free while the agent is stopped, so any local user could
     * otherwise take it and keep a compromised key from being replaced.
     */
    void onPortInUse(int port, NodeEndpoints listed) {
        if (port != listed.sparePort() && port != substituteSparePort) {
            return;
        }
        new SecureRandom()
                .ints(MAX_ATTEMPTS, FIRST_UNPRIVILEGED_PORT, LAST_PORT + 1)
                .filter(UdpPortAvailabilityChecker::isFree)
                .findFirst()
                .ifPresent(free -> {
                    LOGGER.log(
                            Level.WARNING,
                            "UDP port " + port + " is in use; key rotations use port " + free + " instead");
                    takenSparePort = listed.sparePort();
                    substituteSparePort = free;
                });
    }
}
