package io.wgfabric.core.internal.presence;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.core.internal.presence.NodePresenceTracker.LastHeartbeat;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Records the managers that have recently failed, and for each the period in which its nodes may still be reconnecting.
 * Times are on this manager's clock. Thread-safe.
 */
final class ManagerLosses {
    private record Loss(Instant at, OverloadWindow window) {}

    /** The latest loss of each manager, by Raft member ID. */
    private final Map<String, Loss> losses = new ConcurrentHashMap<>();

    /**
     * Opens a window for the nodes of a manager. It replaces that manager's previous window instead of extending it, so that
     * a manager that keeps failing cannot hide the failure of a node.
     *
     * @param from the earliest deadline that the window covers
     */
    void record(String manager, Instant now, Instant from, Instant until) {
        var window = new OverloadWindow();
        window.extend(from, until);
        losses.put(manager, new Loss(now, window));
    }

    /** Returns the window that applies to a node, if a manager has failed after it received the node's last sign of life. */
    Optional<OverloadWindow> windowOf(NodeId node, LastHeartbeat last) {
        return Optional.ofNullable(last.receivedBy())
                .map(losses::get)
                .filter(loss -> last.at().isBefore(loss.at()))
                // A manager that has failed is not reconnecting, so no window applies to its own node.
                .filter(loss -> !losses.containsKey(node.text()))
                .map(Loss::window);
    }

    /** Removes the losses whose windows have closed. */
    void expire(Instant now) {
        losses.values().removeIf(loss -> !loss.window().covers(loss.at(), now));
    }
}
