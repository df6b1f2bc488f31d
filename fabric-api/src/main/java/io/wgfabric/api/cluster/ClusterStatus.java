package io.wgfabric.api.cluster;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.Remedy;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.TextEnum;
import io.wgfabric.api.internal.schema.TextOf;
import io.wgfabric.api.internal.state.RaftRole;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.NodeInfo;
import java.time.Instant;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * A summary of the cluster's status.
 *
 * @param cluster the cluster's permanent ID
 * @param manager the responding manager
 * @param leader the Raft leader; null if none is known
 * @param featureLevel the cluster feature level
 * @param epoch increases when the cluster is recovered or restored
 * @param sealingGeneration the generation of the sealing key
 * @param revision the state revision that was read
 * @param digest the hexadecimal SHA-256 of the state, equal on all managers at the same revision; null if the state is
 *     large and no digest exists yet
 * @param digestRevision the digest's revision, if it differs from {@code revision}; a large state has a digest only
 *     every 1,000 revisions
 * @param stale true if no leader confirmed that the read is current; otherwise absent
 * @param managers all managers, including unreachable ones
 * @param voters the IDs of the voting managers
 * @param nodes the node count per status, and {@code total}; active devices are not counted
 * @param degradedNodes the number of online nodes that cannot completely apply their configuration
 * @param massFailure true while so many nodes are silent that managers remove, replace and skip none of them;
 *     otherwise absent
 * @param tokens the number of stored join tokens, including unusable ones
 * @param pools the networks from which overlay addresses are allocated
 * @param engine the replication engine and its version, such as {@code jgroups-raft 1.1.6.Final}
 * @param raft the responding manager's position in the Raft log
 * @param time the state of the clocks
 * @param policy the problems of the access policy; absent if it has none, or if the caller is a peer
 * @param exportProblem why the responding manager's OTLP export is failing, or what it lost in the last day; absent
 *     if there is no problem, or if the caller is a peer
 * @param version the responding manager's software version
 */
public record ClusterStatus(
        ClusterId cluster,
        ManagerRef manager,
        @Nullable ManagerRef leader,
        int featureLevel,
        long epoch,
        int sealingGeneration,
        Revision revision,
        @Nullable String digest,
        @Nullable Revision digestRevision,
        @Nullable Boolean stale,
        List<ManagerInfo> managers,
        List<String> voters,
        SortedMap<String, Integer> nodes,
        int degradedNodes,
        @Nullable Boolean massFailure,
        int tokens,
        List<Prefix> pools,
        String engine,
        RaftInfo raft,
        ClusterTimeInfo time,
        @Nullable PolicyProblems policy,
        @Nullable String exportProblem,
        String version) {
    /**
     * The parts of the access policy that do not fit the current nodes. Long lists are truncated.
     *
     * @param failedTests one message per failed assertion
     * @param unmatchedSelectors the selectors that match no active node
     */
    public record PolicyProblems(List<String> failedTests, List<String> unmatchedSelectors) {}

    /**
     * A reference to a manager.
     *
     * @param id the manager's node ID
     * @param name the manager's node name
     */
    public record ManagerRef(NodeId id, NodeName name) {}

    /** The role of a manager, as the responding manager sees it. */
    public enum ManagerRole implements TextEnum {
        LEADER,
        FOLLOWER,
        /** The manager receives the log but does not vote. */
        LEARNER,
        /** The responding manager has no connection to it. */
        UNREACHABLE,
        QUARANTINED
    }

    /**
     * The status of one manager.
     *
     * @param id the manager's node ID
     * @param name the manager's node name
     * @param role its role in replication
     * @param api the {@code HOST:PORT} of its REST API
     * @param status its status as a node
     * @param maxFeatureLevel the highest feature level that its software supports
     * @param tunnel whether it runs WireGuard
     */
    public record ManagerInfo(
            NodeId id,
            NodeName name,
            @TextOf(ManagerRole.class) String role,
            String api,
            @TextOf(NodeInfo.Status.class) String status,
            int maxFeatureLevel,
            @Nullable Boolean tunnel) {
        /** Returns whether the responding manager has no replication connection to this one. */
        public boolean lacksConnection() {
            return role.equals(ManagerRole.UNREACHABLE.text());
        }
    }

    /**
     * The Raft status of the responding manager.
     *
     * @param role its role in the current term
     * @param generation increases whenever the voters change or the leader hands leadership over
     * @param term the election term within the generation, starting at 1
     * @param committed the index of the last log entry known to be committed
     * @param applied the index of the last log entry applied to the state
     */
    public record RaftInfo(
            @TextOf(RaftRole.class) String role, long generation, long term, long committed, long applied) {}

    /**
     * The state of the clock that all managers share, and the responding manager's clock skew.
     *
     * @param stateTime the time in the replicated state, which determines when tokens and quarantines expire
     * @param clusterTime the time that a majority of the managers' clocks has reached; absent until enough clocks are known
     * @param offsetMillis how far this manager's clock is ahead of the others (negative if behind); absent until enough
     *     clocks are known
     * @param warning a one-line description of a problem and its fix; absent if there is none
     * @param remedy that fix as data; absent if the warning alone describes it
     */
    public record ClusterTimeInfo(
            Instant stateTime,
            @Nullable Instant clusterTime,
            @Nullable Long offsetMillis,
            @Nullable String warning,
            @Nullable Remedy remedy) {
        public ClusterTimeInfo(
                Instant stateTime,
                @Nullable Instant clusterTime,
                @Nullable Long offsetMillis,
                @Nullable String warning) {
            this(stateTime, clusterTime, offsetMillis, warning, null);
        }
    }
}
