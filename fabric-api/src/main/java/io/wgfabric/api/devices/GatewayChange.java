package io.wgfabric.api.devices;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request to configure the gateways for agentless WireGuard clients. Omitted fields are unchanged; initially the
 * managers are the gateways.
 *
 * @param nodes the names or IDs of the gateway nodes; an empty list disconnects all devices
 * @param host the DNS name or IP address that devices connect to
 * @param port the UDP port on which every gateway listens for devices
 * @param newKey true to generate a new gateway key, which invalidates every device's configuration
 * @param force true to accept a change that may disconnect existing devices
 */
@RecordBuilder
@RecordBuilder.Options(addStaticBuilder = false, enableGetters = false)
public record GatewayChange(
        @Nullable List<String> nodes,
        @Nullable String host,
        @Nullable Integer port,
        @Nullable Boolean newKey,
        @Nullable Boolean force)
        implements GatewayChangeBuilder.With {
    /** Changes nothing. Derive a change from it, as in {@code NONE.withPort(51821)}. */
    public static final GatewayChange NONE = new GatewayChange(null, null, null, null, null);

    public GatewayChange {
        nodes = nodes == null ? null : List.copyOf(nodes);
    }
}
