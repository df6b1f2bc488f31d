package io.wgfabric.javalin.doctor;

import io.wgfabric.agent.NodeStore;
import io.wgfabric.manager.server.FabricServer;
import io.wgfabric.manager.server.ManagerClients;
import io.wgfabric.manager.server.ServerSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A data folder and the node in it.
 *
 * @param node null if there is none
 * @param settings the manager's settings; null for a peer
 */
record Place(
        Path folder, @Nullable NodeStore node, @Nullable ServerSettings settings) {

    /** @throws IOException if the folder cannot be read; the message says what to do */
    static Place of(Path folder) throws IOException {
        if (Files.isDirectory(folder) && !Files.isExecutable(folder)) {
            throw new IOException("no right to read " + folder + "; repeat it as root, or as its owner");
        }
        if (Files.exists(folder.resolve("settings.json"))) {
            return new Place(folder, ManagerClients.nodeStore(folder), FabricServer.settings(folder));
        }
        NodeStore store = new NodeStore(folder);
        return new Place(folder, store.hasJoined() ? store : null, null);
    }

    /** Returns whether the node has a WireGuard interface, or would have one. */
    boolean tunnel() {
        return settings == null || settings.tunnel();
    }

    /** Returns the command that starts the node. */
    String start() {
        return "fabric " + (settings == null ? "peer run" : "server run") + " --data " + folder;
    }

    /** Returns the files and folders that only their owner may read. */
    List<Path> closed() {
        List<Path> paths = new ArrayList<>();
        if (node == null) {
            return paths;
        }
        paths.add(folder);
        if (settings != null) {
            paths.add(node.directory());
            paths.addAll(ManagerClients.secretFiles(folder, settings));
        } else {
            paths.addAll(node.secretFiles());
        }
        return paths;
    }
}
