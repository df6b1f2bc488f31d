package io.wgfabric.raft.scenario;

import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Base class for Raft scenario tests on a {@link RaftScenarioCluster}. */
abstract class RaftScenarioTestBase {
    static final String ANY = RaftScenarioNetwork.ANY;

    RaftScenarioCluster cluster;
    private Path directory;

    @BeforeEach
    void setUp(@TempDir(factory = TmpfsTempDirFactory.class) Path tempDir) {
        directory = tempDir;
        cluster = new RaftScenarioCluster(tempDir);
    }

    @AfterEach
    void tearDown() {
        cluster.close();
    }

    void resetCluster(int run) {
        cluster.close();
        cluster = new RaftScenarioCluster(directory.resolve("again" + run));
    }
}
