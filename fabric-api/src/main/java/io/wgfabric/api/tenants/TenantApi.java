package io.wgfabric.api.tenants;

import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.nodes.NodeInfo;
import java.util.List;

/**
 * Manages tenants. A tenant is a group of peers that can reach each other, but can neither see nor reach the peers of
 * other tenants. A peer joins a tenant with a token for it, and then has the tag {@code tenant:NAME}. See {@code Fabric} for the conventions. Thread-safe.
 */
public interface TenantApi {
    /**
     * Creates a tenant, unless it exists. This adds a rule to the access policy, so a cluster without a policy starts to
     * deny all traffic that no rule allows. Needs the admin role. A cluster has at most {@value
     * ClusterLimits#MAX_POLICY_RULES} tenants.
     *
     * @param name 1 to 56 characters of {@code A-Z a-z 0-9 . _ -}
     */
    void create(String name);

    /** Lists the nodes of a tenant, ordered by ID. */
    List<NodeInfo> nodes(String name);
}
