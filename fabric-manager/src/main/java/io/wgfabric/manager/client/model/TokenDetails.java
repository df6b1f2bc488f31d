package io.wgfabric.manager.client.model;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.wgfabric.api.TokenInfo;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A join token without its secret, and the nodes that joined with it.
 *
 * @param joinedNodes all nodes that joined with it, including removed ones that still have a tombstone
 * @param stale true if no quorum confirmed the read; otherwise absent
 */
public record TokenDetails(
        @JsonUnwrapped TokenInfo info,
        List<JoinedNode> joinedNodes,
        @Nullable Boolean stale) {}
