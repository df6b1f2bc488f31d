package io.wgfabric.agent.internal.heartbeat;

import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.client.NetmapStreamClient;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.HeartbeatResponse;
import io.wgfabric.protocol.internal.wire.Lease;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * Renews this node's lease with the manager that serves its watch stream, so that the node needs only one connection.
 * If that manager does not respond, the stream moves to another, and the caller sends a heartbeat when it is open. Not
 * thread-safe.
 */
public final class HeartbeatSender {
    /** How many times longer than the previous heartbeat the next one may take. */
    private static final int ROUND_TRIP_FACTOR = 4;

    private final ControlPlaneClient client;
    private final NetmapStreamClient watch;

    /** How long the last heartbeat took, whether or not it succeeded. */
    private Duration roundTrip = Duration.ZERO;

    public HeartbeatSender(ControlPlaneClient client, NetmapStreamClient watch) {
        this.client = client;
        this.watch = watch;
    }

    /**
     * Sends a heartbeat, and stores the granted lease in the client.
     *
     * @throws ControlPlaneException if no manager accepts the heartbeat
     */
    public HeartbeatResponse send(Heartbeat heartbeat) {
        Lease lease = client.lease();
        ControlPlaneException outage = client.streamConnectFailure();
        // A connection of its own would defeat the stream's backoff. Only a short lease cannot wait for the stream.
        if (outage != null && !lease.isShort()) {
            throw outage;
        }

        long stream = watch.currentStream();
        ControlPlaneClient target = stream == 0 ? client : client.forStreamManager();
        long startNanos = System.nanoTime();
        try {
            HeartbeatResponse response =
                    target.call("POST", "/v1/heartbeat", heartbeat, HeartbeatResponse.class, timeout(lease));
            client.setLease(response.lease());
            // A manager that is cut off from the others ends its streams, but later than a short lease runs out.
            if (response.stale() != null && response.lease().isShort()) {
                watch.abandon(stream);
            }
            return response;
        } catch (ControlPlaneException e) {
            if (e.status() == ControlPlaneException.UNREACHABLE) {
                watch.abandon(stream);
            }
            throw e;
        } finally {
            roundTrip = Duration.ofNanos(System.nanoTime() - startNanos);
        }
    }

    /**
     * Waits longer after a slow heartbeat. On a congested link or a busy host, a new connection only adds to the load.
     */
    private Duration timeout(Lease lease) {
        Duration measured = Collections.min(List.of(roundTrip.multipliedBy(ROUND_TRIP_FACTOR), lease.renewEvery()));
        return Collections.max(List.of(measured, Lease.RESPONSE_TIMEOUT.plus(lease.slack())));
    }
}
