package io.wgfabric.api.internal;

/** The relation between the name of a tenant and the tag of its nodes. */
public final class TenantName {
    /** The start of the tag that makes a node part of a tenant. */
    public static final String TAG_PREFIX = "tenant:";

    private TenantName() {}

    /** @throws IllegalArgumentException if the name is invalid */
    public static String toTag(String name) {
        if (!name.matches("[A-Za-z0-9._-]{1,56}")) {
            throw new IllegalArgumentException("tenant name must be 1 to 56 characters of A-Z a-z 0-9 . _ -");
        }
        return TAG_PREFIX + name;
    }
}
