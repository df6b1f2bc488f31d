package io.wgfabric.jgroups.internal.transport;

import org.jspecify.annotations.Nullable;

/** The local member, as its transport sees it. The methods are called for every message, so they must be fast. */
public interface ConnectionPolicy {
    /** Returns the number of this member's generation. */
    long generation();

    /** Returns why a member that connected in the given generation may not be connected now, or null if it may. */
    @Nullable String findObjection(String member, long generation);

    /** Returns whether this member makes no progress. It then has no connections, so that no other counts on it. */
    boolean isStalled();
}
