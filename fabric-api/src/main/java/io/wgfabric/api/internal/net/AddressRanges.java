package io.wgfabric.api.internal.net;

import io.wgfabric.api.net.Prefix;
import java.util.List;
import java.util.stream.Stream;

/**
 * The IP ranges that restrict subnet routes and address pools. The state machine uses them, so a change requires a new
 * feature level.
 */
public final class AddressRanges {
    /** The private ranges (RFC 1918 section 3, RFC 6598 section 7, RFC 4193 section 3.1). */
    private static final List<Prefix> PRIVATE =
            parse("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7");

    /**
     * The ranges that no subnet route may include: "this host" and loopback (RFC 1122 section 3.2.1.3), link-local (RFC
     * 3927, RFC 4291 section 2.4) and multicast.
     */
    public static final List<Prefix> NON_ROUTABLE =
            parse("0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/4", "::/127", "fe80::/10", "ff00::/8");

    /**
     * The ranges in which cloud providers serve credentials and configuration to a host: IPv4 link-local, followed by
     * the additional addresses of Alibaba Cloud, Azure, AWS and Google Cloud.
     */
    public static final List<Prefix> METADATA =
            parse("169.254.0.0/16", "100.100.100.200/32", "168.63.129.16/32", "fd00:ec2::/64", "fd20:ce::254/128");

    private AddressRanges() {}

    /** Returns whether a network lies entirely within a private range. */
    public static boolean isPrivate(Prefix network) {
        return PRIVATE.stream().anyMatch(range -> range.contains(network));
    }

    private static List<Prefix> parse(String... prefixes) {
        return Stream.of(prefixes).map(Prefix::parse).toList();
    }
}
