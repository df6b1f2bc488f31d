package io.wgfabric.api.keys;

import io.wgfabric.api.common.TextEnum;
import io.wgfabric.api.internal.schema.TextOf;
import io.wgfabric.api.internal.state.SigningKeyType;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The rotation status of one signing key. The key signs join tokens, netmaps or certificates.
 *
 * @param key what the key signs
 * @param state the progress of its rotation
 * @param oldest the oldest generation whose signatures are still trusted
 * @param active the active generation, which signs
 * @param newest the newest published generation
 * @param since when that state began
 * @param outdatedNodes for {@code ca} only: the number of nodes, including pending and quarantined ones, that are not
 *     known to have a certificate from the active CA and would be locked out if the old CA were retired now
 */
public record SigningKeyInfo(
        @TextOf(SigningKeyType.class) String key,
        @TextOf(State.class) String state,
        int oldest,
        int active,
        int newest,
        Instant since,
        @Nullable Integer outdatedNodes) {
    /** The progress of a signing key's rotation. */
    public enum State implements TextEnum {
        /** No rotation is in progress. */
        STABLE,
        /** The next key is published, but does not sign yet. */
        PUBLISHING,
        /** The new key signs, and the old one is still trusted. */
        RETIRING
    }
}
