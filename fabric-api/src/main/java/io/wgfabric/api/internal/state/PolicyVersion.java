package io.wgfabric.api.internal.state;

import io.wgfabric.api.Actor;
import io.wgfabric.api.policy.AccessPolicy;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * One version in the history of the access policy.
 *
 * @param number the version number, starting at 1
 * @param since the state's time when this version was set
 * @param by the actor that set it
 * @param policy the policy; null if this version allows all traffic between nodes
 * @param text the YAML from which the policy was parsed; null if it was set in another way
 */
public record PolicyVersion(
        int number,
        Instant since,
        Actor by,
        @Nullable AccessPolicy policy,
        @Nullable String text) {}
