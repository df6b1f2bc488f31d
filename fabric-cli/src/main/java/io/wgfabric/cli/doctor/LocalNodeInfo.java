package io.wgfabric.cli.doctor;

import io.wgfabric.manager.internal.server.ManagerApiClientFactory;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.storage.DataDirectory;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A data directory and the identity of the node that it belongs to, if any. {@code settings} is null unless that node
 * is a manager.
 */
record LocalNodeInfo(
        Path dataDir,
        @Nullable LocalNodeStore node,
        @Nullable ServerSettings settings) {

    static LocalNodeInfo load(Path dataDir) throws IOException {
        if (Files.isDirectory(dataDir) && !Files.isExecutable(dataDir)) {
            throw new IOException("permission denied for " + dataDir + "; run as root or as its owner");
        }
        if (Files.exists(dataDir.resolve("settings.json"))) {
            LocalNodeStore node = new LocalNodeStore(DataDirectory.nodeDirectory(dataDir));
            return new LocalNodeInfo(dataDir, node, ManagerServer.settings(dataDir));
        }
        LocalNodeStore store = new LocalNodeStore(dataDir);
        return new LocalNodeInfo(dataDir, store.hasJoined() ? store : null, null);
    }

    boolean hasTunnel() {
        return settings == null || settings.tunnel();
    }

    boolean runsInUserspace() {
        try {
            return node != null && node.identity().runsInUserspace();
        } catch (IOException e) {
            // The node's own checks report this.
            return false;
        }
    }

    String startCommand() {
        return "fabric " + (settings == null ? "peer run" : "server run") + " --data " + dataDir;
    }

    List<Path> privatePaths() {
        List<Path> paths = new ArrayList<>();
        if (node == null) {
            return paths;
        }
        paths.add(dataDir);
        if (settings != null) {
            paths.add(node.directory());
            paths.addAll(ManagerApiClientFactory.secretFiles(dataDir, settings));
        } else {
            paths.addAll(node.identityStore().directory().secretFiles());
        }
        return paths;
    }
}
