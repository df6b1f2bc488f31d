package io.wgfabric.examples;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.protocol.internal.node.JoinClient;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** A simulated customer machine that joins like {@code fabric peer join} but creates no interface. */
final class FakeJoiningPeer {
    private FakeJoiningPeer() {}

    static IdentityStore join(Path directory, String name, String token) throws IOException {
        LocalNodeStore store = new LocalNodeStore(directory.resolve(name));
        var options = new JoinClient.JoinOptions(
                token, NodeRole.PEER, new NodeName(name), null, 51820, 51821, null, null, List.of());
        JoinClient.join(store, options);
        return store.identityStore();
    }
}
