package io.wgfabric.manager.client.model;

import org.jspecify.annotations.Nullable;

/**
 * The verdict on one connection, with its reason.
 *
 * @param allowed whether the connection is allowed
 * @param reason the human-readable reason for the verdict
 * @param rule the 1-based index of the rule that allows the traffic; absent if none does or there is no policy
 */
public record PolicyExplanation(
        boolean allowed, String reason, @Nullable Integer rule) {}
