package io.wgfabric.raft.scenario;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * Base class for Raft scenario tests on a {@link RaftScenarioCluster}. Scenarios run against this project's Raft
 * implementation or, with {@code -Dfabric.raft=stock}, against upstream jgroups-raft, which fails some of them.
 */
abstract class RaftScenarioTestBase {
    static final String ANY = RaftScenarioNetwork.ANY;

    @SuppressWarnings("NullAway.Init")
    RaftScenarioCluster cluster;

    private @Nullable Path directory;
    private RaftScenarioCluster.@Nullable MemberFactory memberFactory;

    @BeforeEach
    void setUp(@TempDir(factory = TmpfsTempDirFactory.class) Path directory) {
        String implementation = System.getProperty("fabric.raft", "ours");
        assertTrue(
                implementation.equals("ours") || implementation.equals("stock"),
                "fabric.raft must be 'ours' or 'stock'");
        init(directory, implementation.equals("ours") ? RaftNodeTestAdapter::new : JGroupsRaftScenarioMember::new);
    }

    @AfterEach
    void tearDown() {
        cluster.close();
    }

    void init(Path root, RaftScenarioCluster.MemberFactory factory) {
        directory = root;
        memberFactory = factory;
        cluster = new RaftScenarioCluster(root, factory);
    }

    void resetCluster(int run) {
        tearDown();
        cluster = new RaftScenarioCluster(
                Objects.requireNonNull(directory).resolve("again" + run), Objects.requireNonNull(memberFactory));
    }
}
