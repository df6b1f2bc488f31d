package io.wgfabric.api.policy;

import io.wgfabric.api.common.NodeName;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The active access policy and the state of its enforcement.
 *
 * @param version the number of the active version; absent if no policy was ever set
 * @param since when this version was set
 * @param by the name of the caller that set this version
 * @param policy the active policy; absent if there is none and all traffic is allowed
 * @param text the policy as it was written, with its comments; absent unless it was set as YAML
 * @param unfiltered the nodes that do not fully enforce the policy
 * @param etag the version of the policy, for {@code If-Match}
 * @param stale true if no quorum confirmed the read; otherwise absent
 */
public record PolicyStatus(
        @Nullable Integer version,
        @Nullable Instant since,
        @Nullable String by,
        @Nullable AccessPolicy policy,
        @Nullable String text,
        List<UnfilteredNode> unfiltered,
        String etag,
        @Nullable Boolean stale) {

    /**
     * A node that does not enforce the access policy, and the reason.
     *
     * @param name the name of the affected node
     * @param reason the human-readable reason that it has no packet filter
     */
    public record UnfilteredNode(NodeName name, String reason) {}
}
