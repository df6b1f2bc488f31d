package io.wgfabric.core.wire;

import java.util.Locale;

/**
 * The reasons why a manager answers with a problem (RFC 9457), beside those for which the state refuses ({@link
 * io.wgfabric.api.Rejection.Reason}). Clients decide by the {@link #slug}, so it never changes.
 */
public enum ProblemType {
    NODE_REMOVED,
    /** The node waits for an operator's approval. */
    NODE_PENDING,
    NODE_QUARANTINED,
    /** Two machines say that they are this node. */
    NODE_IN_TWO_PLACES,
    CERTIFICATE_EXPIRED,
    UNAUTHENTICATED,
    /** A browser's session was used by a page of somebody else. */
    CROSS_SITE,
    /** The identity provider gave no answer that can be used. */
    PROVIDER_FAILED,
    RATE_LIMITED,
    OVERLOADED,
    UNAVAILABLE,
    NO_MAJORITY,
    /** The request may have taken effect: it may be sent again under the same request id. */
    OUTCOME_UNKNOWN,
    /** The managers that are left would be no majority. */
    QUORUM_AT_RISK,
    NOT_FOUND,
    METHOD_NOT_ALLOWED,
    TOO_SLOW,
    TOO_LARGE,
    URI_TOO_LONG,
    HEADERS_TOO_LARGE,
    INTERNAL;

    private final String slug = name().toLowerCase(Locale.ROOT).replace('_', '-');

    /** Returns the last part of the problem's type, such as {@code node-removed}. */
    public String slug() {
        return slug;
    }
}
