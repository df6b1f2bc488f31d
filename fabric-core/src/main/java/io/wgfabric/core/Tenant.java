package io.wgfabric.core;

import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.node.NodeSummary;
import io.wgfabric.api.security.Actor;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * A group of peers that can reach each other but can neither see nor reach the peers of other tenants. Thread-safe.
 *
 * <p>Issuing a tenant's first token switches the cluster to the hub-and-spoke topology and adds a rule to the access
 * policy; from then on, traffic that no rule allows is denied. A cluster therefore has at most
 * {@value ClusterLimits#MAX_POLICY_RULES} tenants.
 */
public interface Tenant {
    /**
     * Returns this tenant's tag, {@code tenant:NAME}. The tenant's tokens and nodes carry it, and custom ACL rules can
     * refer to it.
     */
    String tag();

    /**
     * Issues a join token whose nodes belong to this tenant. See {@link TokenIssuer#issue}.
     *
     * @throws IllegalArgumentException if the token has a tenant tag or is not for peers (managers and devices are
     *     visible to all nodes)
     */
    CompletionStage<TokenIssuer.IssuedToken> issue(Actor actor, RequestId request, CreateTokenRequest spec);

    /** Returns this tenant's nodes from the local replica, sorted by ID. */
    List<NodeSummary> nodes();
}
