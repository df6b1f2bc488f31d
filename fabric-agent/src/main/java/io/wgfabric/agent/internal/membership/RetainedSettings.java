package io.wgfabric.agent.internal.membership;

import io.wgfabric.agent.internal.settings.HostSettingsStore;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.NodeDataFileName;
import io.wgfabric.protocol.internal.wire.SetRoutesRequest;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** A copy of the local settings of an ephemeral peer, which outlives its data directory until it joins again. Immutable. */
public final class RetainedSettings {
    public static final RetainedSettings NONE = new RetainedSettings(Map.of());

    private static final Logger LOGGER = System.getLogger(RetainedSettings.class.getName());
    private static final List<NodeDataFileName> FILES = List.of(
            NodeDataFileName.EXIT_NODE,
            NodeDataFileName.ADVERTISED_ROUTES,
            NodeDataFileName.ROUTES_WITHOUT_SNAT,
            NodeDataFileName.DECLINED_ROUTES,
            NodeDataFileName.DNS,
            NodeDataFileName.SERVICES,
            NodeDataFileName.LISTENERS);

    private final Map<NodeDataFileName, byte[]> contents;

    private RetainedSettings(Map<NodeDataFileName, byte[]> contents) {
        this.contents = contents;
    }

    public static RetainedSettings read(LocalNodeStore store) throws IOException {
        Map<NodeDataFileName, byte[]> contents = new EnumMap<>(NodeDataFileName.class);
        for (NodeDataFileName file : FILES) {
            if (store.files().exists(file)) {
                contents.put(file, store.files().readBytes(file));
            }
        }
        return new RetainedSettings(contents);
    }

    /** Writes the settings to the data directory. A later join deletes them. */
    public void write(LocalNodeStore store) throws IOException {
        for (var file : contents.entrySet()) {
            store.files().create();
            store.files().writeBytes(file.getKey(), file.getValue());
        }
    }

    /** Gives the settings to a node that has just joined, and advertises its routes. Call it before the agent starts. */
    public void restore(LocalNodeStore store) throws IOException {
        write(store);
        List<Prefix> routes = new HostSettingsStore(store).advertisedRoutes();
        if (routes.isEmpty()) {
            return;
        }
        try (ControlPlaneClient client = NodeClientFactory.of(store)) {
            String path = "/v1/nodes/" + store.identity().node() + "/advertised-routes";
            client.call("PUT", path, new SetRoutesRequest(routes), String.class);
        } catch (ControlPlaneException e) {
            LOGGER.log(
                    Level.WARNING,
                    "Cannot advertise {0} again; run ''fabric peer advertise-routes'': {1}",
                    routes,
                    e.getMessage());
        }
    }
}
