package io.wgfabric.cli.migration;

import io.wgfabric.agent.internal.local.AgentApiClient;
import io.wgfabric.agent.internal.membership.NodeClientFactory;
import io.wgfabric.agent.internal.settings.HostSettingsStore;
import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.devices.GatewaySettings;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.manager.internal.storage.DataDirectory;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import io.wgfabric.protocol.internal.storage.NodeDataFileName;
import io.wgfabric.protocol.internal.wire.SetRoutesRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** The node on this host, as the gateway that replaces a server. */
record LocalGateway(LocalNodeStore store, NodeId id, String overlayInterface) {
    /** Returns the peer or manager in a data directory, if it is readable and has a tunnel. */
    static Optional<LocalGateway> find(Path dataDir) throws IOException {
        for (Path directory : List.of(DataDirectory.nodeDirectory(dataDir), dataDir)) {
            LocalNodeStore store = new LocalNodeStore(directory);
            if (store.hasJoined()) {
                IdentityStore.Identity identity = store.identity();
                return Optional.ofNullable(identity.interfaceName())
                        .map(name -> new LocalGateway(store, identity.node(), name));
            }
        }
        return Optional.empty();
    }

    String deviceInterface() {
        return new HostResources(overlayInterface).deviceInterface();
    }

    /** Replaces the advertised routes, like {@code fabric peer advertise-routes}. */
    void advertise(List<Prefix> routes, List<Prefix> withoutSnat) throws IOException {
        NodeClientFactory.of(store)
                .call("PUT", "/v1/nodes/" + id + "/advertised-routes", new SetRoutesRequest(routes), String.class);
        var settings = new HostSettingsStore(store);
        // A cutover repeats the import, and must not wait for an agent that has nothing to reload.
        if (!Set.copyOf(routes).equals(Set.copyOf(settings.advertisedRoutes()))
                || !Set.copyOf(withoutSnat).equals(Set.copyOf(settings.routesWithoutSnat()))) {
            settings.saveRoutesWithoutSnat(withoutSnat);
            settings.saveAdvertisedRoutes(routes);
            new AgentApiClient(store).reloadSettings();
        }
    }

    boolean hasPolicy() throws IOException {
        return store.netmap().rules() != null;
    }

    /** Returns whether the agent has received the server's key and these devices. */
    boolean hasReceived(PublicKey serverKey, Set<PublicKey> devices) {
        try {
            Netmap netmap = store.netmap();
            GatewaySettings gateways = netmap.gateways();
            return gateways != null
                    && gateways.key().equals(serverKey)
                    && Files.exists(NodeDataFileName.GATEWAY_KEYS.in(store.directory()))
                    && netmap.devices().stream()
                            .map(device -> device.keys().main())
                            .collect(Collectors.toSet())
                            .containsAll(devices);
        } catch (IOException e) {
            return false;
        }
    }
}
