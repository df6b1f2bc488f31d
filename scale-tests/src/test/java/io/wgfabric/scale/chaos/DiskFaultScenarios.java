package io.wgfabric.scale.chaos;

import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Injects disk faults into a manager and checks how it reacts. The manager must halt, since it can no longer guarantee
 * durability, and report the cause and remedy. The other managers must continue, and the manager must recover all its
 * data once the disk is repaired.
 */
final class DiskFaultScenarios {
    private static final long MIN_WRITES_DURING_FAULT = 20;

    private static final Pattern DISK_FULL_MESSAGE = haltMessage("No space left on device");

    /** {@link java.io.FileDescriptor#sync} reports every error as "sync failed". */
    private static final Pattern READ_ONLY_MESSAGE =
            haltMessage("Read-only file system|Input/output error|sync failed");

    private static Pattern haltMessage(String cause) {
        return Pattern.compile("fabric: this manager stopped: .*(" + cause + ").*check the disk.*fabric server run");
    }

    private final ChaosTestHarness harness;
    private final ChaosCluster cluster;

    DiskFaultScenarios(ChaosTestHarness harness) {
        this.harness = harness;
        this.cluster = harness.cluster;
    }

    /** Tests that a manager halts when its disk is full. Then frees the space and restarts the manager. */
    String injectDiskFull(boolean onLeader) {
        NodeDriver host = cluster.selectVictim(onLeader);
        host.local().logEvent("Injecting fault: disk full");
        DiskFaultInjector.fill(host.host());
        checkHalts(host, DISK_FULL_MESSAGE);
        DiskFaultInjector.freeSpace(host.host());
        restart(host);
        return "disk full on " + (onLeader ? "leader " : "follower ") + host;
    }

    /**
     * Injects a disk failure on one manager. Checks that the manager halts and cannot start until the disk is repaired.
     */
    String injectDiskFailure(boolean onLeader) {
        NodeDriver host = cluster.selectVictim(onLeader);
        host.local().logEvent("Injecting fault: disk failure");
        DiskFaultInjector.injectError(host.host());
        checkHalts(host, READ_ONLY_MESSAGE);
        DiskFaultInjector.setWritable(host.host(), false);
        host.relaunch();
        int status = host.machine().awaitExit();
        boolean reportedCause = host.tailOutput(20).stream().anyMatch(line -> line.contains("Read-only file system"));
        if (status == 0 || !reportedCause) {
            harness.recorder.recordViolation(
                    host + " should fail and report the read-only disk, but exited with status " + status
                            + " and output " + host.tailOutput(20));
        }
        DiskFaultInjector.repair(host.host());
        restart(host);
        return "disk failure on " + (onLeader ? "leader " : "follower ") + host;
    }

    private void checkHalts(NodeDriver host, Pattern message) {
        int status = host.machine().awaitExit();
        List<String> output = host.tailOutput(20);
        if (status == 0
                || output.stream().noneMatch(line -> message.matcher(line).find())) {
            harness.recorder.recordViolation(host + " should halt and report the disk fault, but exited with status "
                    + status + " and output " + output);
        }
        long acknowledgedBefore = harness.recorder.ok.sum();
        Await.until(
                "writes to continue without " + host,
                () -> harness.recorder.ok.sum() >= acknowledgedBefore + MIN_WRITES_DURING_FAULT);
    }

    private void restart(NodeDriver host) {
        host.relaunch();
        cluster.awaitServing(host);
    }
}
