package io.wgfabric.api;

import io.wgfabric.api.common.Message;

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
    public enum Reason {
        NOT_BOOTSTRAPPED("not-bootstrapped", Category.UNAVAILABLE),
        ALREADY_BOOTSTRAPPED("already-bootstrapped", Category.CONFLICT),
        REQUEST_ID_REUSED("request-id-reused", Category.CONFLICT),
        INVALID("invalid", Category.INVALID),
        TOKEN_UNKNOWN("token-unknown", Category.DENIED),
        TOKEN_EXPIRED("token-expired", Category.DENIED),
        TOKEN_NOT_YET_VALID("token-not-yet-valid", Category.DENIED),
        TOKEN_REVOKED("token-revoked", Category.DENIED),
        TOKEN_USED_UP("token-used-up", Category.DENIED),
        TOKEN_WRONG_ROLE("token-wrong-role", Category.DENIED),
        TOKEN_WRONG_CLUSTER("token-wrong-cluster", Category.DENIED),
        TOKEN_MALFORMED("token-malformed", Category.DENIED),
        TOKEN_EXISTS("token-exists", Category.CONFLICT),
        NAME_TAKEN("name-taken", Category.CONFLICT),
        KEY_TAKEN("key-taken", Category.CONFLICT),
        ADDRESS_TAKEN("address-taken", Category.CONFLICT),
        POOL_EXHAUSTED("pool-exhausted", Category.EXHAUSTED),
        LIMIT_REACHED("limit-reached", Category.EXHAUSTED),
        NODE_UNKNOWN("node-unknown", Category.NOT_FOUND),
        NODE_EXISTS("node-exists", Category.CONFLICT),
        NODE_WRONG_STATE("node-wrong-state", Category.CONFLICT),
        LAST_MANAGER("last-manager", Category.CONFLICT),
        QUORUM_AT_RISK("quorum-at-risk", Category.CONFLICT),
        ROTATION_WRONG_PHASE("rotation-wrong-phase", Category.CONFLICT),
        /** A manager runs an outdated software version. Upgrade it to support the command or join the cluster. */
        LEVEL_TOO_LOW("level-too-low", Category.CONFLICT),
        /**
         * The command conflicts with a concurrent change to the cluster's encryption keys. A change to the set of
         * managers during a key rotation has the same effect. Retry with a new command.
         */
        SEALING_OUTDATED("sealing-outdated", Category.CONFLICT),
        /** The IP address to release is neither reserved nor in cooldown, or the pool does not exist. */
        ADDRESS_UNKNOWN("address-unknown", Category.NOT_FOUND),
        /**
         * The command does not match the current signing keys. The keys changed after the command was created, or a
         * rotation is in progress. Check the keys, then retry.
         */
        SIGNING_KEY_OUTDATED("signing-key-outdated", Category.CONFLICT),
        OPERATOR_UNKNOWN("operator-unknown", Category.NOT_FOUND),
        /** An API account with this ID or name already exists. */
        OPERATOR_EXISTS("operator-exists", Category.CONFLICT),
        LAST_ADMIN("last-admin", Category.CONFLICT),
        NOT_ALLOWED("not-allowed", Category.DENIED),
        TOO_MANY_REQUESTS("too-many-requests", Category.UNAVAILABLE);

        private final String slug;
        private final Category category;

        Reason(String slug, Category category) {
            this.slug = slug;
            this.category = category;
        }

        public String slug() {
            return slug;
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
