package io.wgfabric.cli.support;

import io.wgfabric.agent.internal.underlay.LocalSubnets;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** Address pool options for a new cluster. */
public final class AddressPoolOptions {
    /**
     * Default IPv4 pools, in order of preference. They avoid commonly used ranges: other VPNs (100.64.0.0/10, which
     * some also filter, 10.8.0.0/16 and 10.147.0.0/16), Podman (10.88.0.0/15), Kubernetes (10.42.0.0/15, 10.96.0.0/12,
     * 10.244.0.0/16), Docker (172.17.0.0/16 and up, 192.168.0.0/16), home routers and default cloud networks. The last
     * two are for a host attached to all of 10.0.0.0/8.
     */
    private static final List<Prefix> DEFAULT_CANDIDATES = List.of(
            Prefix.parse("10.120.0.0/16"),
            Prefix.parse("10.121.0.0/16"),
            Prefix.parse("10.122.0.0/16"),
            Prefix.parse("10.123.0.0/16"),
            Prefix.parse("172.16.0.0/16"),
            Prefix.parse("100.64.0.0/16"));

    @Option(
            names = "--pool",
            paramLabel = "CIDR",
            converter = PrefixConverter.class,
            description = "IPv4 address pool for nodes. Default: 10.120.0.0/16, or another"
                    + " private /16 if that overlaps this host's networks.")
    private @Nullable Prefix pool;

    @Option(
            names = "--pool6",
            paramLabel = "CIDR|auto|none",
            defaultValue = "auto",
            description =
                    "IPv6 address pool for nodes, or 'none' to disable IPv6. Default: auto, a random unique local /64.")
    private String pool6 = "auto";

    public static final class PrefixConverter implements ITypeConverter<Prefix> {
        @Override
        public Prefix convert(String text) {
            try {
                return Prefix.parse(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(String.valueOf(e.getMessage()));
            }
        }
    }

    public List<Prefix> pools() {
        List<Prefix> pools = new ArrayList<>();
        pools.add(pool == null ? LocalSubnets.firstFree(DEFAULT_CANDIDATES) : pool);
        switch (pool6) {
            case "none" -> {}
            case "auto" -> pools.add(randomUniqueLocal());
            default -> pools.add(Prefix.parse(pool6));
        }
        return pools;
    }

    /** Generates a random IPv6 unique local /64 prefix (RFC 4193 section 3.2.1). */
    private static Prefix randomUniqueLocal() {
        byte[] globalId = new byte[5];
        new SecureRandom().nextBytes(globalId);
        byte[] address = new byte[16];
        address[0] = (byte) 0xfd;
        System.arraycopy(globalId, 0, address, 1, globalId.length);
        return Prefix.of(Address.of(address), 64);
    }
}
