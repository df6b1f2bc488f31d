package io.wgfabric.api;

import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.TextEnum;

/**
 * The reason for which a command was rejected. A rejected command changes nothing except the audit log.
 *
 * @param detail one line that describes the problem and how to fix it
 */
public record CommandRejection(Reason reason, Message detail) {
    /** Creates a rejection that is decided outside the state machine, and therefore not stored. */
    public CommandRejection(Reason reason, String message) {
        this(reason, Message.text(message));
    }

    /** Returns the detail as text. */
    public String message() {
        return detail.toString();
    }

    /** The machine-readable rejection reasons. Each {@link #slug} is stable, so clients can depend on it. */
    public enum Reason implements TextEnum {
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
        TOO_MANY_REQUESTS(Category.UNAVAILABLE);

        private final Category category;

        Reason(Category category) {
            this.category = category;
        }

        public String slug() {
            return text();
        }

        public Category category() {
            return category;
        }
    }

    /** A broad type of rejection. It tells the caller how to react. */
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
        /** The cluster is temporarily unable to process the command. Retry later. */
        UNAVAILABLE
    }
}
