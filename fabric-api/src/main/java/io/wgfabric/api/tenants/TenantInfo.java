package io.wgfabric.api.tenants;

import io.wgfabric.api.policy.AccessPolicy;
import java.time.Instant;

/**
 * A tenant: a group of peers that is isolated from all other tenants.
 *
 * @param name the tenant's name, with which the names of its nodes end
 * @param created when the tenant was created
 * @param policy the rules for connections between the tenant's nodes
 */
public record TenantInfo(String name, Instant created, AccessPolicy policy) {}
