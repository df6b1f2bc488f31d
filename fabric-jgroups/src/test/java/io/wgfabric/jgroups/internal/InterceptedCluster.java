package io.wgfabric.jgroups.internal;

import io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster;
import java.util.List;
import java.util.function.Predicate;
import org.jgroups.Message;
import org.jgroups.protocols.raft.AppendEntriesRequest;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.RaftHeader;
import org.jspecify.annotations.Nullable;

/** Members on real JGroups channels in this JVM, whose messages a test can inspect and drop. */
abstract class InterceptedCluster extends ReplicatedLogTestCluster {
    static final short RAFT_PROTOCOL_ID = 521;
    static final short ELECTION_PROTOCOL_ID = 524;

    /** A message as it arrives at a member. */
    record Delivery(String from, String to, Message message) {
        /** Returns the header of the RAFT protocol, if the message has one. */
        @Nullable RaftHeader header() {
            return message.getHeader(RAFT_PROTOCOL_ID);
        }

        List<LogEntry> entries() {
            LogEntries entries = header() instanceof AppendEntriesRequest ? message.getObject() : null;
            return entries == null ? List.of() : List.of(entries.toArray());
        }

        boolean involves(String member) {
            return from.equals(member) || to.equals(member);
        }
    }

    private volatile Predicate<Delivery> dropRule = delivery -> false;

    /** Drops the messages between different members that match a rule, instead of those of the previous rule. */
    final void drop(Predicate<Delivery> rule) {
        dropRule = rule;
    }

    final boolean isDropped(Delivery delivery) {
        return !delivery.from().equals(delivery.to()) && dropRule.test(delivery);
    }

    @Override
    public final void isolate(String id) {
        drop(dropRule.or(delivery -> delivery.involves(id)));
    }

    @Override
    public final void heal() {
        drop(delivery -> false);
    }

    /** Starts a, b and c, and returns the leader once all have applied the command {@code first}. */
    final Member formAndAppend() throws Exception {
        form();
        awaitLeader().append("first");
        awaitUntil(() -> members().stream().allMatch(member -> member.replica().size() == 1));
        return awaitLeader();
    }

    abstract RAFT raft(Member member);

    /** Stops a member without a handover, and waits until the others have noticed. */
    final void crash(Member member) {
        kill(member);
        stop(member.id());
        awaitUntil(() -> members().stream()
                .noneMatch(other -> other.log().status().connected().contains(member.id())));
    }

    final void crashAll() {
        members().forEach(this::crash);
    }

    abstract void kill(Member member);
}
