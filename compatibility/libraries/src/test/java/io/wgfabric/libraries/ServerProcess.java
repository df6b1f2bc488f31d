package io.wgfabric.libraries;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** A third-party server on a node. It stops with the cluster. */
record ServerProcess(NodeDriver node, int port, Process process, Path log) {
    static ServerProcess start(NodeDriver node, int port, List<String> command) {
        Path log = node.host().logFile().resolveSibling(node.name() + "-" + port + ".log");
        return new ServerProcess(node, port, node.host().spawn(Map.of(), log, command), log);
    }

    /** Waits for a log message, and checks that the server listens only on the overlay. */
    void awaitReady(String message) {
        Await.until("'" + message + "' in " + log, () -> {
            String output = TestFileUtils.read(log, 0);
            assertTrue(process.isAlive(), output);
            return output.contains(message);
        });
        assertEquals(node.v4() + ":" + port, node.host().sh("ss -Hltn sport = $1 | awk '{print $4}'", port));
    }
}
