package io.wgfabric.raft.net;

import io.wgfabric.raft.consensus.VoterConfiguration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Decides which members may send messages to this one. A denied member may still replicate while it is a voter, because
 * the others may need its vote, if only to remove it. Thread-safe.
 */
public final class RaftMemberAuthorizer {
    private static final System.Logger LOG = System.getLogger(RaftMemberAuthorizer.class.getName());
    private static final int MAX_LOGGED_PEERS = 64;

    private final Predicate<String> memberFilter;
    private final Supplier<VoterConfiguration> configuration;
    private final Set<String> loggedPeers = ConcurrentHashMap.newKeySet();
    private final LongAdder rejections = new LongAdder();

    public RaftMemberAuthorizer(Predicate<String> memberFilter, Supplier<VoterConfiguration> configuration) {
        this.memberFilter = memberFilter;
        this.configuration = configuration;
    }

    /** Returns whether a member may take part in consensus. */
    public boolean mayReplicate(String member) {
        return memberFilter.test(member) || configuration.get().contains(member);
    }

    /** Returns whether a Raft member may send requests. These are commands, reads, membership changes and datagrams. */
    public boolean maySendRequests(String member) {
        return memberFilter.test(member);
    }

    /** Counts a rejection and logs the first one for each sender. */
    public void recordRejection(String member, String reason) {
        rejections.increment();
        if (loggedPeers.size() < MAX_LOGGED_PEERS && loggedPeers.add(member)) {
            LOG.log(System.Logger.Level.WARNING, "Dropping messages from {0}: {1}", member, reason);
        }
    }

    public long rejectionCount() {
        return rejections.sum();
    }
}
