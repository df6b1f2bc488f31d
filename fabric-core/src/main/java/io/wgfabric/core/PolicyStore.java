package io.wgfabric.core;

import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.security.Actor;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Reads and replaces the access policy, which decides which nodes may connect to each other. See {@link EmbeddedFabric}
 * for request IDs and errors. Thread-safe.
 */
public interface PolicyStore {

    /** Returns the active policy, or empty if all traffic between nodes is allowed. */
    CompletionStage<Optional<AccessPolicy>> get();

    /**
     * Replaces the policy, and returns the new version number. Rejected with {@code INVALID} if the policy is malformed
     * or fails one of its own tests.
     *
     * @param mergeTenants true to confirm a change that connects tenants or removes the rules of a tenant
     */
    default CompletionStage<Integer> set(Actor actor, RequestId request, AccessPolicy policy, boolean mergeTenants) {
        return set(actor, request, policy, mergeTenants, null);
    }

    /**
     * Replaces the policy, unless another caller has made a change in the meantime.
     *
     * @param ifMatch the expected {@link #etag}; null for any. A mismatch is rejected with
     *     {@code PRECONDITION_FAILED}
     */
    CompletionStage<Integer> set(
            Actor actor, RequestId request, AccessPolicy policy, boolean mergeTenants, @Nullable String ifMatch);

    /**
     * Removes the policy, which allows all traffic between nodes. Returns the new version number.
     *
     * @param mergeTenants true to confirm the change in a cluster with tenants
     */
    default CompletionStage<Integer> remove(Actor actor, RequestId request, boolean mergeTenants) {
        return remove(actor, request, mergeTenants, null);
    }

    /**
     * Removes the policy, unless another caller has made a change in the meantime.
     *
     * @param ifMatch the expected {@link #etag}; null for any. A mismatch is rejected with
     *     {@code PRECONDITION_FAILED}
     */
    CompletionStage<Integer> remove(Actor actor, RequestId request, boolean mergeTenants, @Nullable String ifMatch);

    /** Returns the entity tag of the policy, which changes with each version. Read it before the policy that you edit. */
    CompletionStage<String> etag();
}
