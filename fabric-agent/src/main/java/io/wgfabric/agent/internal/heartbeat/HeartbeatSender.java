package io.wgfabric.agent.internal.heartbeat;

import io.wgfabric.protocol.internal.Timing;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.HeartbeatResponse;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Delivers heartbeats to the manager of the watch stream, and copies of some to a second manager. Not thread-safe. */
public final class HeartbeatSender {
    private static final String PATH = "/v1/heartbeat";

    /** The number of heartbeats before another manager is chosen to receive the copies (30 minutes). */
    private static final int SECONDARY_ROTATION_PERIOD = 360;

    private final ControlPlaneClient client;
    private final IdleHeartbeatSuppressor suppressor;
    private boolean hasFailed;
    private boolean isReplica;

    public HeartbeatSender(ControlPlaneClient client, IdleHeartbeatSuppressor suppressor) {
        this.client = client;
        this.suppressor = suppressor;
    }

    /** Returns whether a manager accepted an announcement in the last heartbeat that it answered. */
    boolean isReplica() {
        return isReplica;
    }

    /** Returns whether a new watch stream needs a heartbeat at once, because its manager may lack a recent one. */
    public boolean isDueOnNewStream() {
        return hasFailed || suppressor.isIdle();
    }

    /**
     * Sends a heartbeat, and lets the suppressor skip further ones if the manager allows it.
     *
     * @param stream the number of the open watch stream, or 0 if there is none
     * @param idleStatus the fields whose changes must be reported; null if the node must not skip heartbeats
     * @param quiet whether the node has no active tunnel
     * @throws ControlPlaneException if no manager accepts the heartbeat
     */
    public HeartbeatResponse send(Heartbeat status, long stream, @Nullable Heartbeat idleStatus, boolean quiet) {
        hasFailed = true;
        boolean isLarge = client.clusterSize() >= Timing.LARGE_CLUSTER;
        boolean asksForSparse = isLarge && quiet;
        Heartbeat heartbeat = status.toBuilder().sparseProbes(asksForSparse).build();
        ControlPlaneException outage = client.streamConnectFailure();
        // A router or replica that missed a few heartbeats would lose its traffic, and there are few of them.
        boolean canWait = heartbeat.forwarding() == null && !isReplica;
        if (outage != null && canWait) {
            throw outage;
        }
        // Skip this heartbeat while the watch stream connects; one follows when the stream is open. Nodes that are
        // probed more often cannot wait that long, because the managers would report them as offline.
        if (asksForSparse && canWait && suppressor.isSparse()) {
            client.requireNoStreamAttempt();
        }
        Duration timeout = Timing.RESPONSE_TIMEOUT.plus(canWait ? Timing.slack(client.clusterSize()) : Duration.ZERO);
        // Only the manager that serves the stream can let this node go idle.
        ControlPlaneClient target = client;
        if (stream != 0 && idleStatus != null) {
            // A node with a long deadline leaves failover to its stream. Trying another manager would cost a TLS
            // handshake.
            target = asksForSparse ? client.forStreamManager() : client.preferringStreamManager();
        }
        if (suppressor.tryCopy(isLarge && canWait, quiet)) {
            client.sendToSecondary(suppressor.count() / SECONDARY_ROTATION_PERIOD, PATH, heartbeat, timeout);
        }
        suppressor.recordSent();
        HeartbeatResponse response;
        try {
            response = target.call("POST", PATH, heartbeat, HeartbeatResponse.class, timeout);
            suppressor.setSparse(asksForSparse && Boolean.TRUE.equals(response.sparse()));
        } finally {
            if (asksForSparse && idleStatus != null) {
                suppressor.replaceSparseProbes(stream, idleStatus);
            }
        }
        hasFailed = false;
        isReplica = Boolean.TRUE.equals(response.replica());
        client.setClusterSize(Objects.requireNonNullElse(response.clusterSize(), 0));
        if (response.probed() && idleStatus != null) {
            suppressor.enterIdle(stream, idleStatus, quiet);
        }
        return response;
    }
}
