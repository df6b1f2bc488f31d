package io.wgfabric.client.internal.mesh;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.net.TunnelStatus;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The REST messages about the mesh that the Java API does not expose. */
public final class MeshMessages {
    private MeshMessages() {}

    /**
     * A request to enable or disable WireGuard preshared keys (PSKs).
     *
     * @param enabled whether each pair of nodes uses a PSK
     */
    public record SetPresharedKeysRequest(boolean enabled) {}

    /**
     * One node's status reports on its tunnels that are not idle, in compact form.
     *
     * @param node the ID of the reporting node
     * @param tunnels one report for each peer
     * @param hidden the nodes that the access policy hides from this node; absent if there are more than 150 nodes.
     *     Devices are neither listed nor counted
     */
    public record NodeTunnelReports(
            NodeId node,
            List<TunnelStatus> tunnels,
            @Nullable List<NodeId> hidden) {}
}
