package io.wgfabric.api.internal.state;

import io.soabase.recordbuilder.core.RecordBuilder;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.common.Provenance;
import io.wgfabric.api.identity.OperatorRole;
import io.wgfabric.api.internal.ClusterLimits;
import java.time.Instant;
import java.util.Objects;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * An API credential for a person or program, with a name and a role.
 *
 * @param name the unique name, 1 to {@link ClusterLimits#MAX_TAG_LENGTH} characters
 * @param secretHash the SHA-256 of the credential's secret; the secret itself is never stored
 * @param tags the only tags whose nodes and tokens the credential may change; null for no such limit
 * @param owner the ID of the user who holds the credential; null if that is unknown
 * @param expires null if the credential does not expire
 * @param provenance null until the state machine stores the credential
 */
@RecordBuilder
public record Operator(
        OperatorId id,
        String name,
        OperatorRole role,
        Bytes secretHash,
        @Nullable SortedSet<String> tags,
        @Nullable String owner,
        @Nullable Instant expires,
        @Nullable Provenance provenance)
        implements OperatorBuilder.With {

    public Operator {
        Objects.requireNonNull(id);
        Objects.requireNonNull(role);
        if (name.isEmpty() || name.length() > ClusterLimits.MAX_TAG_LENGTH) {
            throw new IllegalArgumentException(
                    "operator name must be 1 to " + ClusterLimits.MAX_TAG_LENGTH + " characters");
        }
        if (secretHash.length() != 32) {
            throw new IllegalArgumentException("the hash of an operator's API secret must be 32 bytes");
        }
    }

    /** Creates a credential without limits. */
    public Operator(OperatorId id, String name, OperatorRole role, Bytes secretHash) {
        this(id, name, role, secretHash, null, null, null, null);
    }

    public boolean isValidAt(Instant now) {
        return expires == null || now.isBefore(expires);
    }
}
