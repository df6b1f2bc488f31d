package io.wgfabric.api;

import java.util.Locale;

/**
 * The error types of the REST API (RFC 9457 problem types). State machine rejections use {@link
 * io.wgfabric.api.CommandRejection.Reason} instead. Clients match on the {@link #slug}, so it must never change.
 */
public enum ApiProblemType {
    NODE_REMOVED,
    /**
     * This manager has no record of the calling node. Another one may, so the node must not conclude that it was
     * removed.
     */
    NODE_UNRECOGNIZED,
    /** The node awaits an operator's approval. */
    NODE_PENDING,
    NODE_QUARANTINED,
    /** The node has no access until its owner signs in again. */
    NODE_EXPIRED,
    /** Two hosts claim the same node identity. */
    NODE_IN_TWO_PLACES,
    /** The agent's feature level is lower than the oldest that the manager supports. */
    AGENT_TOO_OLD,
    CERTIFICATE_EXPIRED,
    UNAUTHENTICATED,
    /** A browser session was used in a cross-site request. */
    CROSS_SITE,
    /** The identity provider did not return a usable response. */
    PROVIDER_FAILED,
    RATE_LIMITED,
    OVERLOADED,
    UNAVAILABLE,
    NO_MAJORITY,
    /** The request may have taken effect; retry it with the same request ID. */
    OUTCOME_UNKNOWN,
    NOT_FOUND,
    METHOD_NOT_ALLOWED,
    TOO_SLOW,
    TOO_LARGE,
    URI_TOO_LONG,
    HEADERS_TOO_LARGE,
    INTERNAL;

    private final String slug = name().toLowerCase(Locale.ROOT).replace('_', '-');

    /** Returns the last segment of the problem type, such as {@code node-removed}. */
    public String slug() {
        return slug;
    }
}
