package io.wgfabric.scale.bench;

import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.cluster.JvmCommands;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.netns.LinkFaultInjector;
import io.wgfabric.simulation.netns.NamespaceHost;
import java.util.List;
import java.util.Map;

/** Members in network namespaces, as a client on one more host sees them: a {@link Writer}. */
final class LabMembers {
    private static final long FRESH_NANOS = 300_000_000;

    private final Members members;
    private final LinkFaultInjector links = new LinkFaultInjector();
    private final int count;
    private final ProbeLog log;

    LabMembers(Members members) {
        this.members = members;
        count = members.fronts().size();
        NamespaceHost host = members.cluster.network().add("client", "10.77.9.9");
        LinkFaultInjector.shortenTcpTimeout(host);
        log = new ProbeLog(host.logFile(), count);
        List<String> fronts = members.fronts().stream()
                .map(front -> (members.isEtcd() ? "http://" : "") + front)
                .toList();
        host.spawn(Map.of(), host.logFile(), JvmCommands.forMainClass(List.of("-Xmx512m"), Writer.class, fronts));
        awaitCalm();
    }

    static FabricCluster.Builder plan(int count) {
        return FabricCluster.of(count, 0).withEngine(FabricCluster.Engine.NETNS);
    }

    FabricNode node(int number) {
        return members.node(number);
    }

    /** Pulls a member's cable behind a switch, or puts it back. */
    void pull(int member, boolean out) {
        links.setIsolated(node(member).host(), out);
    }

    ProbeLog log() {
        return log.refresh();
    }

    int count() {
        return count;
    }

    /** Waits until all agree on who leads and have what was written until now, and writes go through. */
    void awaitCalm() {
        long begin = System.nanoTime();
        long written = log.refresh().highestApplied();
        Await.until("all members agree", () -> isCalm(begin, written));
    }

    /** @param written an entry that all must have applied */
    boolean isCalm(long since, long written) {
        ProbeLog now = log.refresh();
        String leader = now.seen(0).leader();
        for (int i = 0; i < count; i++) {
            ProbeLog.Seen seen = now.seen(i);
            boolean agrees = seen.leader().equals(leader)
                    && seen.term() == now.highestTerm()
                    && seen.voters() == count
                    && seen.connected() == count
                    && seen.applied() >= written
                    && seen.role().equals(MemberPlan.id(i).equals(leader) ? "leader" : "follower");
            if (!agrees) {
                return false;
            }
        }
        long last = now.lastAcknowledged(0);
        return last >= since && System.nanoTime() - last <= FRESH_NANOS;
    }

    /** Returns the leader, once all agree on it. */
    int leader() {
        awaitCalm();
        return log.seen(0).leader().charAt(0) - 'a';
    }
}
