package io.wgfabric.api.internal.state;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.security.OperatorRole;
import java.util.Objects;

/**
 * An API credential for a person or program, with a name and a role.
 *
 * @param name the unique name, 1 to {@link ClusterLimits#MAX_TAG_LENGTH} characters
 * @param secretHash the SHA-256 of the credential's secret; the secret itself is never stored
 */
public record Operator(OperatorId id, String name, OperatorRole role, Bytes secretHash) {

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
}
