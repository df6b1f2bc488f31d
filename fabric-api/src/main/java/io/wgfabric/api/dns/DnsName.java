package io.wgfabric.api.dns;

import io.wgfabric.api.common.NodeName;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The name of a DNS record, relative to the cluster's domain: {@code db}, {@code _ldap._tcp} or the wildcard
 * {@code *.apps} (RFC 4592). It is in lower case and has at most {@link #MAX_LENGTH} characters.
 *
 * <p>Immutable. The constructor throws {@link IllegalArgumentException} for any other text. That includes {@code *}
 * alone, because a node could take over any name that it matches, just by joining with that name.
 */
public record DnsName(String text) implements Comparable<DnsName> {
    /** What the longest cluster domain leaves of 253 characters (RFC 1035 section 2.3.4). */
    public static final int MAX_LENGTH = 124;

    /** The subdomain that agents add to their host's search list. It cannot contain records. */
    public static final String SEARCH_LABEL = "wgf-search";

    private static final String LABEL = "[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9])?";
    private static final Pattern PATTERN = Pattern.compile("(\\*\\.)?" + LABEL + "(\\." + LABEL + ")*");

    public DnsName {
        if (text.equals("*")) {
            throw new IllegalArgumentException("a wildcard needs a subdomain, such as *.apps, because a joining node"
                    + " could take over the names that * matches");
        }
        if (text.length() > MAX_LENGTH || !PATTERN.matcher(text).matches()) {
            throw new IllegalArgumentException(
                    "invalid DNS name: expected a lower-case name without the domain, such as"
                            + " db, _ldap._tcp or *.apps, of at most " + MAX_LENGTH + " characters");
        }
        if (text.endsWith("." + SEARCH_LABEL)) {
            throw new IllegalArgumentException("the subdomain " + SEARCH_LABEL + " is reserved; choose another");
        }
    }

    public static DnsName of(NodeName name) {
        return new DnsName(name.text());
    }

    /** Returns whether this names a single host, so has neither a wildcard nor an underscore (RFC 1123 section 2.1). */
    public boolean isHostName() {
        return !text.startsWith("*") && !text.contains("_");
    }

    /** Returns this name if a node could have it too. */
    public Optional<NodeName> asNodeName() {
        return isHostName() && !text.contains(".") ? Optional.of(new NodeName(text)) : Optional.empty();
    }

    @Override
    public int compareTo(DnsName other) {
        return text.compareTo(other.text);
    }

    @Override
    public String toString() {
        return text;
    }
}
