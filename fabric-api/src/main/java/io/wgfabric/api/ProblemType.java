package io.wgfabric.api;

import io.wgfabric.api.common.TextEnum;

/**
 * The kinds of error of the Java API and the REST API (RFC 9457 problem types). Clients match on the {@link #slug}, and the
 * audit log stores it, so it must never change.
 */
public enum ProblemType implements TextEnum {
    NOT_BOOTSTRAPPED(Category.UNAVAILABLE),
    ALREADY_BOOTSTRAPPED(Category.CONFLICT),
    REQUEST_ID_REUSED(Category.CONFLICT),
    INVALID(Category.INVALID),
    TOKEN_UNKNOWN(Category.DENIED),
    TOKEN_EXPIRED(Category.DENIED),
    TOKEN_NOT_YET_VALID(Category.DENIED),
    TOKEN_REVOKED(Category.DENIED),
    TOKEN_USED_UP(Category.DENIED),
    TOKEN_WRONG_ROLE(Category.DENIED),
    TOKEN_WRONG_CLUSTER(Category.DENIED),
    TOKEN_MALFORMED(Category.DENIED),
    TOKEN_EXISTS(Category.CONFLICT),
    NAME_TAKEN(Category.CONFLICT),
    KEY_TAKEN(Category.CONFLICT),
    ADDRESS_TAKEN(Category.CONFLICT),
    POOL_EXHAUSTED(Category.EXHAUSTED),
    LIMIT_REACHED(Category.EXHAUSTED),
    NODE_UNKNOWN(Category.NOT_FOUND),
    NODE_EXISTS(Category.CONFLICT),
    NODE_WRONG_STATE(Category.CONFLICT),
    LAST_MANAGER(Category.CONFLICT),
    QUORUM_AT_RISK(Category.CONFLICT),
    ROTATION_WRONG_PHASE(Category.CONFLICT),
    /** A manager runs an outdated software version. Upgrade it to support the command or join the cluster. */
    LEVEL_TOO_LOW(Category.CONFLICT),
    /**
     * The command conflicts with a concurrent change to the cluster's encryption keys. A change to the set of
     * managers during a key rotation has the same effect. Retry with a new command.
     */
    SEALING_OUTDATED(Category.CONFLICT),
    /** The IP address to release is neither reserved nor in cooldown, or the pool does not exist. */
    ADDRESS_UNKNOWN(Category.NOT_FOUND),
    /**
     * The command does not match the current signing keys. The keys changed after the command was created, or a
     * rotation is in progress. Check the keys, then retry.
     */
    SIGNING_KEY_OUTDATED(Category.CONFLICT),
    OPERATOR_UNKNOWN(Category.NOT_FOUND),
    USER_UNKNOWN(Category.NOT_FOUND),
    /** An API account with this ID or name already exists. */
    OPERATOR_EXISTS(Category.CONFLICT),
    LAST_ADMIN(Category.CONFLICT),
    /** The object has changed since the caller read its entity tag. Read it again, and repeat the edit. */
    PRECONDITION_FAILED(Category.CONFLICT),
    NOT_ALLOWED(Category.DENIED),
    TOO_MANY_REQUESTS(Category.UNAVAILABLE),
    NODE_REMOVED(Category.DENIED),
    /** The managers have removed an ephemeral peer only because it was offline. It may join again. */
    NODE_TIMED_OUT(Category.DENIED),
    /**
     * This manager has no record of the calling node. Another one may, so the node must not conclude that it was
     * removed.
     */
    NODE_UNRECOGNIZED(Category.UNAVAILABLE),
    /** The node awaits an operator's approval. */
    NODE_PENDING(Category.DENIED),
    NODE_QUARANTINED(Category.DENIED),
    /** The node has no access until its owner signs in again. */
    NODE_EXPIRED(Category.DENIED),
    /** Two hosts claim the same node identity. */
    NODE_IN_TWO_PLACES(Category.CONFLICT),
    /** The agent's feature level is lower than the oldest that the manager supports. */
    AGENT_TOO_OLD(Category.INVALID),
    CERTIFICATE_EXPIRED(Category.DENIED),
    UNAUTHENTICATED(Category.DENIED),
    /** A browser session was used in a cross-site request. */
    CROSS_SITE(Category.DENIED),
    /** The identity provider did not return a usable response. */
    PROVIDER_FAILED(Category.DENIED),
    RATE_LIMITED(Category.UNAVAILABLE),
    OVERLOADED(Category.UNAVAILABLE),
    UNAVAILABLE(Category.UNAVAILABLE),
    NO_MAJORITY(Category.UNAVAILABLE),
    /** The request may have taken effect; retry it with the same idempotency key. */
    OUTCOME_UNKNOWN(Category.UNAVAILABLE),
    NOT_FOUND(Category.NOT_FOUND),
    METHOD_NOT_ALLOWED(Category.INVALID),
    TOO_SLOW(Category.INVALID),
    TOO_LARGE(Category.INVALID),
    URI_TOO_LONG(Category.INVALID),
    HEADERS_TOO_LARGE(Category.INVALID),
    INTERNAL(Category.UNAVAILABLE);

    private final Category category;

    ProblemType(Category category) {
        this.category = category;
    }

    /** Returns the last segment of the problem type's URI, such as {@code node-removed}. */
    public String slug() {
        return text();
    }

    public Category category() {
        return category;
    }

    /** A broad kind of error. It tells the caller how to react. */
    public enum Category {
        /** The request is invalid and must be corrected. */
        INVALID,
        /** The caller lacks permission and needs a different credential. */
        DENIED,
        NOT_FOUND,
        /** The command conflicts with the current state. Check the state before retrying. */
        CONFLICT,
        /** A pool is exhausted or a limit is reached. An operator must free capacity. */
        EXHAUSTED,
        /** The cluster could not complete the request, which may have taken effect. Retry later. */
        UNAVAILABLE
    }
}
