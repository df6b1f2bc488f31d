package io.wgfabric.peer.internal.node;

import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.NodeDataFileName;
import java.io.IOException;

/**
 * The settings that a userspace node keeps between runs, apart from its identity.
 *
 * @param ephemeral whether the node has joined with an ephemeral token
 * @param fixedPorts whether the user has chosen the WireGuard ports, so that the node must not move to others
 */
public record UserspaceSettings(boolean ephemeral, boolean fixedPorts) {
    public static UserspaceSettings load(LocalNodeStore store) throws IOException {
        return store.identityStore()
                .directory()
                .readIfExists(NodeDataFileName.USERSPACE, UserspaceSettings.class)
                .orElse(new UserspaceSettings(false, false));
    }

    public UserspaceSettings withFixedPorts() {
        return new UserspaceSettings(ephemeral, true);
    }

    public void save(LocalNodeStore store) throws IOException {
        store.identityStore().directory().write(NodeDataFileName.USERSPACE, this);
    }
}
