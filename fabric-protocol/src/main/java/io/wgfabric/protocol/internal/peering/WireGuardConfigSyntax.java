package io.wgfabric.protocol.internal.peering;

import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Formats the settings of a WireGuard configuration file, as defined in wg(8). */
public final class WireGuardConfigSyntax {
    private WireGuardConfigSyntax() {}

    /**
     * Returns the body of a {@code [Peer]} section.
     *
     * @param presharedKey the PSK in Base64, or null
     * @param endpoint {@code HOST:PORT}, or null
     * @param keepaliveSeconds 0 to disable keepalives
     */
    public static String peerSettings(
            PublicKey key,
            @Nullable String presharedKey,
            List<Prefix> allowedIps,
            @Nullable String endpoint,
            int keepaliveSeconds) {
        return line("PublicKey = ", key)
                + line("PresharedKey = ", presharedKey)
                + line("AllowedIPs = ", join(allowedIps))
                + line("Endpoint = ", endpoint)
                + line("PersistentKeepalive = ", keepaliveSeconds == 0 ? null : keepaliveSeconds);
    }

    /**
     * Formats one line of a configuration file. Empty for a null value, because clients reject keys without a value.
     */
    public static String line(String prefix, @Nullable Object value) {
        return value == null ? "" : prefix + value + "\n";
    }

    /** Formats a list of prefixes as the value of one setting. */
    public static String join(List<Prefix> values) {
        return values.stream().map(Prefix::toString).collect(Collectors.joining(", "));
    }
}
