package io.wgfabric.simulation.simulator;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.core.netmap.Netmap;
import org.jspecify.annotations.Nullable;

/**
 * Models how one agent receives and stores network configurations (netmaps). It must accept the same ones as {@code
 * Agent}.
 */
final class SimulatedAgent {
    private static final long MAC_KEY = 0x6a09e667f3bcc909L;

    /** A network configuration with a keyed hash in place of a signature. */
    record SignedNetmap(Netmap netmap, long mac) {
        static SignedNetmap of(Netmap netmap) {
            return new SignedNetmap(netmap, mac(netmap));
        }

        private static long mac(Netmap netmap) {
            return (MAC_KEY ^ netmap.revision().number()) * 0x9e3779b97f4a7c15L
                    + netmap.members().size();
        }

        boolean isAuthentic() {
            return mac == mac(netmap);
        }
    }

    /** A manager's final message to an agent whose node was removed or quarantined. */
    private record EvictionNotice(boolean removed, Revision revision) {}

    private final NodeId node;
    private String manager = "";
    private @Nullable Netmap current;
    private @Nullable Netmap stored;
    private boolean quarantined;
    private boolean removed;
    /** The next network configuration to deliver. A newer one replaces it. */
    private @Nullable SignedNetmap pendingNetmap;

    private @Nullable EvictionNotice pendingEviction;

    SimulatedAgent(NodeId node) {
        this.node = node;
    }

    NodeId node() {
        return node;
    }

    String manager() {
        return manager;
    }

    boolean isRemoved() {
        return removed;
    }

    void watch(String newManager) {
        manager = newManager;
        resetStream();
    }

    void resetStream() {
        pendingNetmap = null;
        pendingEviction = null;
    }

    void restart() {
        current = stored;
        quarantined = false;
        resetStream();
    }

    void offer(SignedNetmap signed) {
        if (pendingEviction == null) {
            pendingNetmap = signed;
        }
    }

    void offerEviction(boolean wasRemoved, Revision revision) {
        pendingNetmap = null;
        pendingEviction = new EvictionNotice(wasRemoved, revision);
    }

    void receive(AgentSimulator agents) {
        SignedNetmap signed = pendingNetmap;
        EvictionNotice notice = pendingEviction;
        resetStream();
        if (signed != null) {
            accept(signed, agents);
        } else if (notice != null) {
            handleEviction(notice);
        }
    }

    private void accept(SignedNetmap signed, AgentSimulator agents) {
        Netmap offered = signed.netmap();
        Netmap active = current;
        if (!signed.isAuthentic()
                || (active != null && offered.stateVersion().isBefore(active.stateVersion()))
                || offered.member(node).isEmpty()) {
            return;
        }
        Netmap previous = stored;
        if (previous != null
                && (offered.epoch() < previous.epoch()
                        || (offered.epoch() == previous.epoch()
                                && offered.revision().isBefore(previous.revision())))) {
            throw new InvariantViolationException("agent " + node + " rolled back from revision " + previous.revision()
                    + " to " + offered.revision());
        }
        if (!offered.equals(agents.expectedNetmap(offered.revision().number()))) {
            throw new InvariantViolationException("agent " + node
                    + " accepted a netmap that does not match the committed state at revision " + offered.revision());
        }
        stored = offered;
        current = offered;
        quarantined = false;
    }

    private void handleEviction(EvictionNotice notice) {
        Netmap active = current;
        if (active != null && notice.revision().isBefore(active.revision())) {
            return; // the manager is stale
        }
        removed = notice.removed();
        quarantined = !removed;
    }

    /**
     * Returns whether the agent has the latest network configuration. A quarantined agent only needs to know that it is
     * quarantined.
     */
    boolean isUpToDate(Netmap latest) {
        Netmap active = current;
        return latest.member(node).isEmpty() ? quarantined : active != null && active.contentEquals(latest);
    }
}
