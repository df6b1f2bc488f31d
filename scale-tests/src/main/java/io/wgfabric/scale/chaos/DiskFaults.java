package io.wgfabric.scale.chaos;

import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.netns.DiskFaultInjector;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Tests a manager whose disk takes no more: it stops, since it cannot keep its word, and says why and what to do; the
 * others go on; and once the disk is well it comes back with all that it had.
 */
final class DiskFaults {
    private static final long WRITES = 20;

    private static final Pattern FULL = message("No space left on device");
    private static final Pattern READ_ONLY = message("Read-only file system|Input/output error");

    private static Pattern message(String cause) {
        return Pattern.compile("fabric: this manager stopped: .*(" + cause + ").*look at the disk.*fabric server run");
    }

    private final Campaign campaign;
    private final Quorum cluster;

    DiskFaults(Campaign campaign) {
        this.campaign = campaign;
        this.cluster = campaign.cluster;
    }

    /** @param leader whether it happens to the leader, or to another */
    String full(boolean leader) {
        FabricNode host = cluster.victim(leader);
        host.local().logEvent("the disk is full now");
        DiskFaultInjector.fill(host.host());
        stops(host, FULL);
        DiskFaultInjector.freeSpace(host.host());
        comesBack(host);
        return "full disk of " + (leader ? "the leader " : "a follower ") + host;
    }

    /**
     * Does as {@link #full} does, with a disk that fails. A manager that starts while the disk is still read-only ends
     * too, and says why.
     */
    String failing(boolean leader) {
        FabricNode host = cluster.victim(leader);
        host.local().logEvent("the disk fails now");
        DiskFaultInjector.injectError(host.host());
        stops(host, READ_ONLY);
        DiskFaultInjector.setWritable(host.host(), false);
        host.relaunch();
        int status = host.machine().awaitExit();
        boolean said = host.tailOutput(20).stream().anyMatch(line -> line.contains("Read-only file system"));
        if (status == 0 || !said) {
            campaign.ledger.violation(
                    host + " on a read-only disk ended with status " + status + " and said " + host.tailOutput(20));
        }
        DiskFaultInjector.repair(host.host());
        comesBack(host);
        return "failing disk of " + (leader ? "the leader " : "a follower ") + host;
    }

    private void stops(FabricNode host, Pattern message) {
        int status = host.machine().awaitExit();
        List<String> said = host.tailOutput(20);
        if (status == 0 || said.stream().noneMatch(line -> message.matcher(line).find())) {
            campaign.ledger.violation(host + " ended with status " + status + " and said " + said);
        }
        long before = campaign.ledger.ok.sum();
        Await.until("the others go on without " + host, () -> campaign.ledger.ok.sum() >= before + WRITES);
    }

    private void comesBack(FabricNode host) {
        host.relaunch();
        cluster.awaitServing(host);
    }
}
