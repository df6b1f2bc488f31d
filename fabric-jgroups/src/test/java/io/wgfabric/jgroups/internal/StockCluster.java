package io.wgfabric.jgroups.internal;

import io.wgfabric.core.internal.log.ReplicatedLog;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jgroups.JChannel;
import org.jgroups.protocols.DROP;
import org.jgroups.protocols.SHARED_LOOPBACK;
import org.jgroups.protocols.SHARED_LOOPBACK_PING;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.raft.ELECTION2;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.raft.util.Utils;
import org.jgroups.stack.Protocol;

/**
 * Members of jgroups-raft as published, with its own file log and fsync enabled. Views change only when members start
 * and stop. Messages are dropped above JGroups' retransmission, so that only Raft can repair the loss.
 */
final class StockCluster extends InterceptedCluster {
    /** Stock jgroups-raft has no election timeout, so this class restarts an election that has stalled. */
    private static final Duration ELECTION_RETRY = Duration.ofSeconds(3);

    private final Path directory;
    private final String name = UUID.randomUUID().toString();
    private final Map<String, JChannel> channels = new ConcurrentHashMap<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private List<String> voters = MEMBER_IDS;
    private long resendMillis = 100;
    private boolean wasLeaderless;

    StockCluster(Path directory) {
        this.directory = directory;
        long interval = ELECTION_RETRY.toMillis();
        var unused = timer.scheduleWithFixedDelay(this::retryElection, interval, interval, TimeUnit.MILLISECONDS);
    }

    /** Returns a stack with group membership and reliable delivery within this JVM. */
    static List<Protocol> loopbackStack() {
        return new ArrayList<>(List.of(
                new SHARED_LOOPBACK(),
                new SHARED_LOOPBACK_PING(),
                new NAKACK2().setXmitInterval(100).logDiscardMessages(false),
                new UNICAST3().setXmitInterval(100),
                // There is no failure detection, so a member must not give up on leaving.
                new GMS().printLocalAddress(false).setJoinTimeout(30_000).setLeaveTimeout(30_000)));
    }

    void setResendMillis(long millis) {
        resendMillis = millis;
    }

    /** Sets the member list with which members start from now on. */
    void setVoters(List<String> ids) {
        voters = ids;
    }

    @Override
    protected ReplicatedLog newLog(String id) throws Exception {
        List<Protocol> protocols = loopbackStack();
        protocols.add(new DROP()
                .addUpFilter(message -> isDropped(new Delivery(Utils.extractRaftId(message.getSrc()), id, message))));
        var log = new StockRaftLog(directory, id, voters, resendMillis, protocols, name);
        channels.put(id, log.channel());
        return log;
    }

    @Override
    protected void configureVoters() {}

    private void retryElection() {
        boolean leaderless = members().stream().anyMatch(member -> raft(member).leader() == null)
                || members().stream().noneMatch(member -> raft(member).isLeader());
        if (leaderless && wasLeaderless && members().size() > voters.size() / 2) {
            channels.values().stream()
                    .filter(JChannel::isConnected)
                    .forEach(channel -> channel.getProtocolStack()
                            .<ELECTION2>findProtocol(ELECTION2.class)
                            .runVotingThread());
        }
        wasLeaderless = leaderless && !wasLeaderless;
    }

    @Override
    RAFT raft(Member member) {
        return ((StockRaftLog) member.log()).raft();
    }

    @Override
    void kill(Member member) {
        Objects.requireNonNull(channels.remove(member.id())).close();
    }

    @Override
    public void close() {
        timer.shutdownNow();
        super.close();
    }
}
