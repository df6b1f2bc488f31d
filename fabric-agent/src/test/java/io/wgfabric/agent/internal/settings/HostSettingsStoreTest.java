package io.wgfabric.agent.internal.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HostSettingsStoreTest {
    @TempDir
    Path temp;

    private LocalNodeStore store() {
        return new LocalNodeStore(temp.resolve("node"));
    }

    @Test
    void hostSettingsPersistUntilErase() throws IOException {
        LocalNodeStore store = store();
        store.beginJoin("hash");
        assertNull(new HostSettingsStore(store).selectedExitNode());
        new HostSettingsStore(store).saveExitNode(NodeId.of(7));
        assertEquals(NodeId.of(7), new HostSettingsStore(store()).selectedExitNode());
        new HostSettingsStore(store).saveExitNode(null);
        assertNull(new HostSettingsStore(store()).selectedExitNode(), "a cleared exit node must be stored as null");
        new HostSettingsStore(store).saveAdvertisedRoutes(List.of(Prefix.parse("10.3.1.0/24")));
        new HostSettingsStore(store).saveRoutesWithoutSnat(List.of(Prefix.parse("0.0.0.0/0")));
        new HostSettingsStore(store).saveDeclinedRoutes(List.of(Prefix.parse("::/0")));
        assertEquals(List.of(Prefix.parse("0.0.0.0/0")), new HostSettingsStore(store()).routesWithoutSnat());
        assertEquals(List.of(Prefix.parse("::/0")), new HostSettingsStore(store()).declinedRoutes());
        new HostSettingsStore(store).saveDnsEnabled(false);
        store.erase();
        assertFalse(Files.exists(temp.resolve("node")));
    }
}
