package io.wgfabric.client.internal.mesh;

import static io.wgfabric.client.internal.rest.RestClient.path;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.mesh.MeshApi;
import io.wgfabric.api.mesh.MeshApi.MeshStatus;
import io.wgfabric.api.mesh.MeshApi.ProbeOutcome;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.api.mesh.TunnelInfo;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.client.internal.mesh.MeshMessages.NodeTunnelReports;
import io.wgfabric.client.internal.mesh.MeshMessages.SetPresharedKeysRequest;
import io.wgfabric.client.internal.nodes.RestNodeApi;
import io.wgfabric.client.internal.rest.RestClient;
import io.wgfabric.protocol.internal.wire.ProbeMessages;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** Implements {@link MeshApi} with REST requests. */
public record RestMeshApi(RestClient client) implements MeshApi {
    @Override
    public MeshStatus get() {
        return client.get("/v1/mesh", MeshStatus.class);
    }

    @Override
    public MeshStatus update(UnaryOperator<MeshSettings> edit) {
        return client.edit(editor -> {
            var api = new RestMeshApi(editor);
            MeshStatus current = api.get();
            MeshSettings edited = edit.apply(current.settings());
            return edited.equals(current.settings()) ? current : api.set(edited, current.etag());
        });
    }

    @Override
    public MeshStatus set(MeshSettings settings, String etag) {
        return client.ifMatch(etag).call("PUT", "/v1/mesh", settings, MeshStatus.class);
    }

    @Override
    public MeshStatus setPresharedKeys(boolean enabled) {
        return client.call("PUT", "/v1/mesh/preshared-keys", new SetPresharedKeysRequest(enabled), MeshStatus.class);
    }

    @Override
    public List<TunnelInfo> tunnels(String node) {
        return client.list(path("/v1/nodes", node) + "/tunnels", TunnelInfo.class);
    }

    @Override
    public Map<NodeId, List<TunnelInfo>> tunnels() {
        List<NodeTunnelReports> reports = client.list("/v1/mesh/tunnels", NodeTunnelReports.class);
        Map<NodeId, NodeName> names =
                new RestNodeApi(client).list().stream().collect(Collectors.toMap(NodeInfo::id, NodeInfo::name));
        return reports.stream()
                .collect(Collectors.toUnmodifiableMap(
                        NodeTunnelReports::node,
                        report -> report.tunnels().stream()
                                .flatMap(tunnel -> tunnel.toInfo(id -> Optional.ofNullable(names.get(id))).stream())
                                .toList()));
    }

    @Override
    public ProbeOutcome probe(String node, String peer) {
        return client.call(
                "POST", path("/v1/nodes", node) + "/probe", new ProbeMessages.ProbeRequest(peer), ProbeOutcome.class);
    }
}
