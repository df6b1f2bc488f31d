package io.wgfabric.scale.chaos;

import io.wgfabric.jgroups.JGroupsEngine;
import io.wgfabric.manager.server.ReplicatedLogFactory;
import io.wgfabric.scale.embedded.JGroupsExampleManagers;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.JavaCommandLineBuilder;
import io.wgfabric.simulation.machine.ClockSkewInjector;
import io.wgfabric.simulation.machine.ExternalCommandRunner;
import java.util.Map;

/** The replication engine of the managers in a chaos test. */
enum ChaosEngine {
    /** {@code fabric server}. */
    BUILT_IN("chaos"),
    /** The example application on jgroups-raft. Its members and their addresses are fixed. */
    JGROUPS("jgroups-chaos");

    static final String POOL = "10.64.0.0/12";

    /** The approximate size of a log entry of the workload. */
    private static final int ENTRY_BYTES = 400;

    /** The prefix of the run's name and of its summary file. */
    final String runName;

    ChaosEngine(String runName) {
        this.runName = runName;
    }

    boolean hasFixedMembers() {
        return this == JGROUPS;
    }

    /** Returns whether a run also shifts the managers' clocks. That tests code which both engines share. */
    boolean shiftsClocks() {
        return this == BUILT_IN && ClockSkewInjector.library().isPresent();
    }

    /** Configures managers without tunnels that take a snapshot after about this many log entries. */
    FabricCluster.Builder configure(FabricCluster.Builder builder, int snapshotEntries) {
        return switch (this) {
            case BUILT_IN -> withProperty(builder, ReplicatedLogFactory.SNAPSHOT_ENTRIES_PROPERTY, snapshotEntries);
            case JGROUPS ->
                JGroupsExampleManagers.configure(
                        withProperty(builder, JGroupsEngine.SNAPSHOT_BYTES_PROPERTY, snapshotEntries * ENTRY_BYTES),
                        Map.of("SHOP_POOLS", POOL, "SHOP_WITHOUT_HUB", "true"));
        };
    }

    private static FabricCluster.Builder withProperty(FabricCluster.Builder builder, String name, int value) {
        return builder.withoutTunnels()
                .withJvmOptions(
                        ExternalCommandRunner.args(JavaCommandLineBuilder.FAST_STARTUP, "-D" + name + "=" + value));
    }
}
