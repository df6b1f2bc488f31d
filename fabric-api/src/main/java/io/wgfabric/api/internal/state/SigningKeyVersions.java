package io.wgfabric.api.internal.state;

import java.time.Instant;
import java.util.Objects;

/**
 * The version numbers that track the rotation of a signing key. Each version is called a generation. Outside a rotation
 * all three numbers are equal. A rotation publishes a new generation, activates it, and then retires the old one, so at
 * most two exist at a time.
 *
 * @param oldest the oldest generation whose signatures are still trusted
 * @param active the active generation, which signs
 * @param newest the newest published generation, which every manager already trusts
 * @param since when any of these last changed
 */
public record SigningKeyVersions(int oldest, int active, int newest, Instant since) {
    /** The version numbers of a signing key that has never been rotated. */
    public static final SigningKeyVersions INITIAL = new SigningKeyVersions(1, 1, 1, Instant.EPOCH);

    public SigningKeyVersions {
        Objects.requireNonNull(since);
        if (oldest < 1 || active < oldest || newest < active || newest > oldest + 1) {
            throw new IllegalArgumentException("inconsistent signing key versions: oldest " + oldest + ", active "
                    + active + ", newest " + newest);
        }
    }

    /** Returns whether no rotation of the signing key is in progress. */
    public boolean isStable() {
        return oldest == newest;
    }

    public SigningKeyVersions withNextPublished(Instant now) {
        return new SigningKeyVersions(oldest, active, newest + 1, now);
    }

    public SigningKeyVersions withNextActive(Instant now) {
        return new SigningKeyVersions(oldest, newest, newest, now);
    }

    public SigningKeyVersions withOldRetired(Instant now) {
        return new SigningKeyVersions(active, active, newest, now);
    }
}
