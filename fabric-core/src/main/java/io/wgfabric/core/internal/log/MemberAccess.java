package io.wgfabric.core.internal.log;

/** What the replicated state says about another member, which decides what that member may do. */
public enum MemberAccess {
    /** The member may connect and send requests. */
    ALLOWED,
    /**
     * The state has no record of the member, so it may have joined since. It may connect if it is in a later
     * generation, and can thus bring this member up to date. Its requests are dropped.
     */
    UNKNOWN,
    /**
     * The member was removed or quarantined. It may connect only while it is a voter, because the others may need its
     * vote to remove it. Its requests are dropped.
     */
    DENIED
}
