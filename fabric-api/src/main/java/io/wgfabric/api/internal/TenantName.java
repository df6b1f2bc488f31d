package io.wgfabric.api.internal;

import io.wgfabric.api.dns.DnsName;
import java.util.regex.Pattern;

/** The syntax of a tenant's name, which is a DNS label in the names of its nodes. */
public final class TenantName {
    /** The start of a policy selector for the nodes of a tenant, and of a tenant's subject in the audit log. */
    public static final String PREFIX = "tenant:";

    /** With 56 characters, the longest node name and cluster domain still fit in a DNS name. */
    private static final Pattern PATTERN = Pattern.compile("[a-z0-9]([a-z0-9-]{0,54}[a-z0-9])?");

    private TenantName() {}

    /** Returns the name, or throws {@link IllegalArgumentException} if it is invalid. */
    public static String requireValid(String name) {
        if (!PATTERN.matcher(name).matches() || name.equals(DnsName.SEARCH_LABEL)) {
            throw new IllegalArgumentException("invalid tenant name: must be 1 to 56 characters of a-z, 0-9 and '-',"
                    + " start and end with a letter or digit, and not be " + DnsName.SEARCH_LABEL);
        }
        return name;
    }
}
