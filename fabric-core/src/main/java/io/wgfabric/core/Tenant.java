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
 * <p>Issuing a tenant's first token adds a rule to the access policy. From then on, traffic that no rule allows is
 * denied. The peers of a tenant connect directly, unless the cluster has the hub topology. A cluster has at most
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
     * @throws IllegalArgumentException if the token has a tenant tag or is not for peers
     */
    CompletionStage<TokenIssuer.IssuedToken> issue(Actor actor, RequestId request, CreateTokenRequest spec);

    /** Returns this tenant's nodes from the local replica, sorted by ID. */
    List<NodeSummary> nodes();
}
