package io.wgfabric.jgroups.scenario;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * Base class for Raft scenario tests on a {@link ScenarioCluster}. Scenarios run against this project's Raft
 * implementation or, with {@code -Dfabric.raft=stock}, against upstream jgroups-raft, which fails some of them.
 */
abstract class ScenarioTestBase {
    static final String ANY = ScenarioNetwork.ANY;

    private @Nullable ScenarioCluster cluster;
    private @Nullable Path directory;
    private ScenarioCluster.@Nullable MemberFactory memberFactory;

    @BeforeEach
    void setUp(@TempDir(factory = TmpfsTempDirFactory.class) Path directory) {
        String implementation = System.getProperty("fabric.raft", "ours");
        assertTrue(
                implementation.equals("ours") || implementation.equals("stock"),
                "fabric.raft must be 'ours' or 'stock'");
        init(directory, implementation.equals("ours") ? FabricScenarioMember::new : UpstreamScenarioMember::new);
    }

    @AfterEach
    void tearDown() {
        cluster().close();
    }

    void init(Path root, ScenarioCluster.MemberFactory factory) {
        directory = root;
        memberFactory = factory;
        cluster = new ScenarioCluster(root, factory);
    }

    /** Replaces the current cluster with a new one. */
    void resetCluster(int run) {
        tearDown();
        cluster = new ScenarioCluster(
                Objects.requireNonNull(directory).resolve("again" + run), Objects.requireNonNull(memberFactory));
    }

    ScenarioCluster cluster() {
        return Objects.requireNonNull(cluster);
    }
}
