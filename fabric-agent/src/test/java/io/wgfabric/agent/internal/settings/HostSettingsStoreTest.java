package io.wgfabric.agent.internal.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
        Netmap netmap = netmapWith(7, NodeRole.PEER);
        assertNull(new HostSettingsStore(store).selectedExitNode(netmap));
        new HostSettingsStore(store).saveExitNode(NodeId.of(7), netmap);
        assertEquals(NodeId.of(7), new HostSettingsStore(store()).selectedExitNode(netmap));
        new HostSettingsStore(store).clearExitNode();
        assertNull(
                new HostSettingsStore(store()).selectedExitNode(netmap), "a cleared exit node must be stored as null");
        new HostSettingsStore(store).saveAdvertisedRoutes(List.of(Prefix.parse("10.3.1.0/24")));
        new HostSettingsStore(store).saveRoutesWithoutSnat(List.of(Prefix.parse("0.0.0.0/0")));
        new HostSettingsStore(store).saveDeclinedRoutes(List.of(Prefix.parse("::/0")));
        assertEquals(List.of(Prefix.parse("0.0.0.0/0")), new HostSettingsStore(store()).routesWithoutSnat());
        assertEquals(List.of(Prefix.parse("::/0")), new HostSettingsStore(store()).declinedRoutes());
        store.saveDnsEnabled(false);
        store.erase();
        assertFalse(Files.exists(temp.resolve("node")));
    }

    @ParameterizedTest
    @CsvSource({"MGMT, MGMT, 8", "MGMT, PEER, 7", "PEER, MGMT, 7", "PEER, PEER, 7"})
    void exitNodePassesOnlyFromManagerToManager(NodeRole selected, NodeRole nextHolder, int expected)
            throws IOException {
        store().beginJoin("hash");
        var settings = new HostSettingsStore(store());
        settings.saveExitNode(NodeId.of(7), netmapWith(7, selected));

        assertEquals(NodeId.of(expected), settings.selectedExitNode(netmapWith(8, nextHolder)));
    }

    /** Returns a netmap whose only member always has the same name and address. */
    private Netmap netmapWith(int id, NodeRole role) throws IOException {
        var member = new Netmap.Member(
                NodeId.of(id),
                new NodeName("exit"),
                role,
                List.of(Address.parse("10.0.0.1")),
                store().publicKeys(),
                NodeEndpoints.NONE,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null);
        return new Netmap(
                ClusterId.of(1), 1, new Revision(1), 1420, List.of(Prefix.parse("10.0.0.0/24")), List.of(member));
    }
}
