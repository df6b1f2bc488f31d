package io.wgfabric.core.wire;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.net.Prefix;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * A summary of the cluster's status.
 *
 * @param manager the responding manager
 * @param leader null if no leader is known
 * @param level the cluster feature level
 * @param epoch increases when the cluster is recovered or restored
 * @param sealingGeneration the generation of the sealing key
 * @param digest the hexadecimal SHA-256 of the state, equal on all managers at the same revision; null if the state is
 *     large and no digest exists yet
 * @param digestRevision the digest's revision, if it differs from {@code revision}; a large state has a digest only
 *     every 1,000 revisions
 * @param stale true if no leader confirmed that the read is current; otherwise absent
 * @param voters the IDs of the voting managers
 * @param nodes the node count per status, and {@code total}
 * @param time absent in the response of a 0.1.0 manager
 * @param policy absent if the access policy has no problems, or if the caller is a peer
 */
public record StatusResponse(
        ClusterId cluster,
        ManagerRef manager,
        @Nullable ManagerRef leader,
        int level,
        long epoch,
        int sealingGeneration,
        Revision revision,
        @Nullable String digest,
        @Nullable Revision digestRevision,
        @Nullable Boolean stale,
        List<ManagerInfo> managers,
        List<String> voters,
        SortedMap<String, Integer> nodes,
        int tokens,
        List<Prefix> pools,
        RaftInfo raft,
        @Nullable ClusterTimeInfo time,
        @Nullable PolicyProblems policy,
        String version) {
    /**
     * The parts of the access policy that do not fit the current nodes. Long lists are truncated.
     *
     * @param failedTests one message per failed assertion
     * @param unmatchedSelectors the selectors that match no active node
     */
    public record PolicyProblems(List<String> failedTests, List<String> unmatchedSelectors) {}

    public record ManagerRef(NodeId id, NodeName name) {}

    /**
     * The status of one manager.
     *
     * @param role {@code leader}, {@code follower}, {@code learner}, {@code unreachable} or {@code quarantined}
     * @param supports the highest feature level that its software supports
     * @param tunnel whether it runs WireGuard; absent in the response of an older manager
     */
    public record ManagerInfo(
            NodeId id,
            NodeName name,
            String role,
            String api,
            String status,
            int supports,
            @Nullable Boolean tunnel) {}

    /** The Raft status of the responding manager. */
    public record RaftInfo(String role, long term, long committed, long applied) {}
}
