package io.wgfabric.protocol.internal;

import java.util.Optional;

/**
 * The feature levels that this build supports. A feature level is the version of everything that cluster members must
 * agree on: the commands, their effect on the state, and the netmap.
 *
 * <p>Levels make rolling upgrades possible. A cluster stays at its level until every manager supports the next one.
 * Then the leader raises it, and it never decreases. Code that changes the effect of a command therefore checks the
 * cluster's level first, and a new command overrides {@link io.wgfabric.core.internal.command.Command#requiredFeatureLevel}. Such a check
 * is a <em>gate</em>. Declare a constant in this class for each one, so that it can be found and deleted when {@link
 * #OLDEST_SUPPORTED} reaches it.
 *
 * <p>History:
 *
 * <ul>
 *   <li>1: 0.2.0.
 *   <li>2: 0.3.0. Backups state their {@linkplain StorageFormat format}.
 * </ul>
 */
public final class FeatureLevels {
    /** The lowest level at which this build can run a cluster or serve an agent. A test fails if a gate is not above it. */
    public static final int OLDEST_SUPPORTED = 1;

    /** The highest level that this build supports. New clusters start at this level. */
    public static final int LATEST = 2;

    /** The gate of all changes in 0.3.0. */
    public static final int RELEASE_0_3 = 2;

    private FeatureLevels() {}

    /**
     * Returns why software that supports levels up to {@code supported} cannot use a cluster's state, and the remedy.
     */
    public static Optional<String> findIncompatibility(int level, int supported) {
        if (level > supported) {
            return Optional.of("this software is too old: the cluster is at feature level " + level
                    + ", but this software supports only up to " + supported + "; install a newer version");
        }
        if (level < OLDEST_SUPPORTED) {
            return Optional.of("this software is too new: the cluster is at feature level " + level
                    + ", but this software needs at least " + OLDEST_SUPPORTED
                    + "; upgrade through the releases in between");
        }
        return Optional.empty();
    }

    /** Returns why this build cannot serve an agent that supports levels up to the given one, and the remedy. */
    public static Optional<String> findAgentIncompatibility(int maxFeatureLevel) {
        return maxFeatureLevel >= OLDEST_SUPPORTED
                ? Optional.empty()
                : Optional.of("the agent is too old: it supports feature level " + maxFeatureLevel
                        + ", but the managers need at least " + OLDEST_SUPPORTED + "; install a newer version");
    }
}
