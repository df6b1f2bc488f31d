package io.wgfabric.examples;

import io.wgfabric.agent.JoinClient;
import io.wgfabric.agent.NodeStore;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Role;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Joins as {@code fabric peer join} does, and makes no interface. */
final class Box {
    private Box() {}

    static NodeStore join(Path folder, String name, String token) throws IOException {
        NodeStore store = new NodeStore(folder.resolve(name));
        JoinClient.join(
                store,
                new JoinClient.JoinOptions(
                        token, Role.PEER, new NodeName(name), null, 51820, 51821, null, null, List.of()),
                line -> {});
        return store;
    }
}
