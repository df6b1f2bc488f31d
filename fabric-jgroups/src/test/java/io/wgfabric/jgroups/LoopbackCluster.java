package io.wgfabric.jgroups;

import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.core.log.ReplicatedLog;
import io.wgfabric.core.log.contract.CommandRecordingReplica;
import io.wgfabric.core.log.contract.ReplicatedLogTestCluster;
import io.wgfabric.core.log.contract.ReplicatedLogTestCluster.Member;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.awaitility.core.ConditionTimeoutException;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.protocols.DROP;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.FORK;
import org.jgroups.protocols.MERGE3;
import org.jgroups.protocols.SHARED_LOOPBACK;
import org.jgroups.protocols.SHARED_LOOPBACK_PING;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.raft.AppendEntriesRequest;
import org.jgroups.protocols.raft.ELECTION2;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.protocols.raft.NO_DUPES;
import org.jgroups.protocols.raft.RaftHeader;
import org.jgroups.raft.util.Utils;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;
import org.jspecify.annotations.Nullable;

/**
 * Members of either engine on real channels in this JVM. Views change only when members start and stop. Messages are
 * dropped above JGroups' retransmission, so that only Raft can repair the loss.
 */
final class LoopbackCluster implements AutoCloseable {
    enum Engine {
        /** jgroups-raft as published, with its own file log and fsync enabled. */
        STOCK,
        HARDENED
    }

    /** A Raft message as it arrives at a member. */
    record Delivery(String from, String to, RaftHeader header, List<LogEntry> entries) {}

    private static final short RAFT_PROTOCOL_ID = 521;

    /** Stock jgroups-raft has no election timeout, so {@link #awaitLeader} restarts an election that has stalled. */
    private static final Duration STOCK_ELECTION_RETRY = Duration.ofSeconds(5);

    private final Engine engine;
    private final Path directory;
    private final String name = UUID.randomUUID().toString();
    private final Map<String, Member> members = new ConcurrentSkipListMap<>();
    private final Map<String, JChannel> channels = new ConcurrentSkipListMap<>();
    private volatile Predicate<Delivery> dropRule = delivery -> false;
    private long stockResendMillis = 100;

    LoopbackCluster(Engine engine, Path directory) {
        this.engine = engine;
        this.directory = directory;
    }

    /** Returns a stack that the engine accepts. */
    static List<Protocol> protocols() {
        return new ArrayList<>(List.of(
                new SHARED_LOOPBACK(),
                new SHARED_LOOPBACK_PING(),
                new MERGE3(),
                new FD_ALL3(),
                new NAKACK2().setXmitInterval(100).logDiscardMessages(false),
                new UNICAST3().setXmitInterval(100),
                new NO_DUPES(),
                // NO_DUPES rejects a repeated join request, so the first one must not time out.
                // A member that gives up on leaving stays in the others' views until FD_ALL3 suspects it.
                new GMS().printLocalAddress(false).setJoinTimeout(30_000).setLeaveTimeout(30_000)));
    }

    String name() {
        return name;
    }

    void stockResendMillis(long millis) {
        stockResendMillis = millis;
    }

    void drop(Predicate<Delivery> rule) {
        dropRule = rule;
    }

    /** Starts a, b and c, and returns once all have applied the command {@code first}. */
    void form() throws Exception {
        start("a");
        start("b");
        if (engine == Engine.STOCK) {
            // A stock leader can overlook a member that joins during its election.
            awaitLeader();
        }
        start("c");
        awaitLeader().append("first");
        await(() -> members.values().stream().allMatch(each -> each.replica().size() == 1));
    }

    Member start(String id) throws Exception {
        return start(id, ReplicatedLogTestCluster.MEMBER_IDS);
    }

    Member start(String id, List<String> memberList) throws Exception {
        List<Protocol> protocols = protocols();
        protocols.add(new DROP().addUpFilter(message -> isDropped(id, message)));
        ReplicatedLog log;
        JChannel channel;
        if (engine == Engine.STOCK) {
            var stock = new StockRaftLog(directory, id, memberList, stockResendMillis);
            protocols.addAll(stock.protocols());
            channel = new JChannel(protocols).name(id);
            log = stock;
        } else {
            channel = new JChannel(protocols).name(id);
            log = JGroupsReplicatedLog.builder(directory.resolve(id), id, memberList)
                    .onChannel(channel)
                    .build();
        }
        var member = new Member(id, log, new CommandRecordingReplica());
        members.put(id, member);
        channels.put(id, channel);
        log.start(member.replica());
        channel.connect(name);
        return member;
    }

    private boolean isDropped(String receiver, Message message) {
        RaftHeader header = message.getHeader(RAFT_PROTOCOL_ID);
        if (header == null) {
            return false;
        }
        LogEntries entries = header instanceof AppendEntriesRequest ? message.getObject() : null;
        List<LogEntry> list = entries == null ? List.of() : List.of(entries.toArray());
        return dropRule.test(new Delivery(Utils.extractRaftId(message.getSrc()), receiver, header, list));
    }

    /** Stops a member and waits until the others have removed it from their views. */
    void stop(Member member) {
        Objects.requireNonNull(members.remove(member.id())).log().close();
        Objects.requireNonNull(channels.remove(member.id())).close();
        await(() -> members.values().stream()
                .noneMatch(each -> each.log().status().connected().contains(member.id())));
    }

    JChannel channel(Member member) {
        return Objects.requireNonNull(channels.get(member.id()));
    }

    <T extends Protocol> T protocol(Member member, Class<T> type) {
        ProtocolStack stack = channel(member).getProtocolStack();
        FORK fork = stack.findProtocol(FORK.class);
        return (fork == null ? stack : FORK.getForkStack(fork.get(RaftMember.FORK_ID))).findProtocol(type);
    }

    List<Member> others(Member excluded) {
        return members.values().stream()
                .filter(member -> !member.id().equals(excluded.id()))
                .toList();
    }

    /** Waits until all running members follow the same one of them, and returns it. */
    Member awaitLeader() {
        List<Member> found = new ArrayList<>();
        var retryAtNanos = new AtomicLong(System.nanoTime() + STOCK_ELECTION_RETRY.toNanos());
        var minTerm = new AtomicLong();
        await(() -> {
            Member leader = agreedLeader();
            if (leader != null && leader.log().status().term() >= minTerm.get()) {
                return found.add(leader);
            }
            if (engine == Engine.STOCK && System.nanoTime() - retryAtNanos.get() > 0) {
                retryAtNanos.addAndGet(STOCK_ELECTION_RETRY.toNanos());
                minTerm.set(restartStockElection());
            }
            return false;
        });
        return found.get(0);
    }

    /** Returns the lowest term whose leader the new election will not depose. */
    private long restartStockElection() {
        long minTerm = 0;
        for (Member member : members.values()) {
            long term = member.log().status().term();
            if (protocol(member, ELECTION2.class).runVotingThread()) {
                minTerm = term + 1;
            }
        }
        return minTerm;
    }

    /** Waits for a condition, and reports the state of every member on a timeout. */
    private void await(Callable<Boolean> condition) {
        try {
            ReplicatedLogTestCluster.awaitUntil(condition);
        } catch (ConditionTimeoutException e) {
            List<RaftMemberStatus> statuses =
                    members.values().stream().map(each -> each.log().status()).toList();
            throw new AssertionError("timed out on the " + engine + " engine with " + statuses, e);
        }
    }

    private @Nullable Member agreedLeader() {
        return members.values().stream()
                .filter(candidate -> members.values().stream()
                        .map(member -> member.log().status())
                        .allMatch(status -> candidate.id().equals(status.leader())
                                && status.connected().containsAll(members.keySet())))
                .findFirst()
                .orElse(null);
    }

    void stopAll() {
        List.copyOf(members.values()).forEach(this::stop);
    }

    @Override
    public void close() {
        stopAll();
    }
}
