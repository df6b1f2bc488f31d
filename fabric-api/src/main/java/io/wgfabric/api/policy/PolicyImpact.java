package io.wgfabric.api.policy;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The predicted effect of a proposed access policy on the connectivity between nodes.
 *
 * @param rules the number of rules in the policy
 * @param tests the number of tests in the policy
 * @param failures the policy tests that fail; any failure causes the policy to be rejected
 * @param existingFailures the tests that also fail under the active policy, because nodes have changed. They do not
 *     cause a rejection, so that the policy can always be tightened
 * @param unmatchedSelectors the selectors that match no active node; a long list is truncated
 * @param pairs the number of ordered node pairs
 * @param pairsLosingAccess the number of pairs that would lose some access; absent if there are too many to compare
 * @param pairsGainingAccess the number of pairs that would gain some access
 */
public record PolicyImpact(
        int rules,
        int tests,
        List<String> failures,
        List<String> existingFailures,
        List<String> unmatchedSelectors,
        @Nullable Long pairs,
        @Nullable Long pairsLosingAccess,
        @Nullable Long pairsGainingAccess) {}
