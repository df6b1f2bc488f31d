package io.wgfabric.api.identity;

import io.wgfabric.api.common.OperatorId;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/** Manages the credentials with which people and programs call the REST API. A change needs the admin role. See {@code Fabric} for the conventions. Thread-safe. */
public interface OperatorApi {
    /**
     * Creates a credential. Its secret is generated in this process, and the managers receive only a hash. A repeated call
     * has another secret, so an idempotency key makes it fail.
     */
    default CreatedOperator create(String name, OperatorRole role) {
        return create(name, role, options -> {});
    }

    /** Creates a credential, as in {@code create("ci", OperatorRole.OPERATOR, credential -> credential.tags("runner"))}. */
    CreatedOperator create(String name, OperatorRole role, Consumer<Options> options);

    /** Lists the credentials, ordered by ID, without their secrets. */
    List<OperatorInfo> list();

    /** Lists what a credential has created that still grants access. Revoking the credential ends none of it. */
    List<AccessItem> createdBy(String operator);

    /** Revokes a credential. Fails with {@code LAST_ADMIN} if no admin would remain. */
    void revoke(String operator);

    /** The settings of a new credential. */
    interface Options {
        /** Lets the credential change only the nodes and tokens that have these tags. It does not limit the use of a token. */
        Options tags(String... tags);

        /** Names the user who holds the credential. An unknown name creates a local user. */
        Options owner(String user);

        /** Sets the lifetime, at most 366 days. Default: no expiry. */
        Options ttl(Duration ttl);

        /** Sets a note on the purpose of the credential. */
        Options description(String text);
    }

    /**
     * A new credential.
     *
     * @param file the content of its credential file, which is the only copy of the secret. Store it so that only its
     *     owner can read it
     */
    record CreatedOperator(OperatorId id, String name, OperatorRole role, String file) {
        @Override
        public String toString() {
            return "CreatedOperator[" + id + "]";
        }
    }
}
