package io.wgfabric.manager.client.model;

import org.jspecify.annotations.Nullable;

/**
 * The outcome of a probe.
 *
 * @param reachable whether the peer answered; absent if the node did not run the probe, because it is offline, does
 *     not connect on demand or did not respond in time
 * @param tunnel the tunnel after the ping; absent if the node has no report on it
 */
public record ProbeResponse(
        @Nullable Boolean reachable, @Nullable TunnelInfo tunnel) {
    public static final ProbeResponse NOT_RUN = new ProbeResponse(null, null);
}
