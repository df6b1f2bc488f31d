package io.wgfabric.api.devices;

import io.wgfabric.api.net.Endpoint;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a gateway's tunnel to one device. They correspond to the keys of the same name in wg-quick(8).
 * Immutable.
 *
 * @param endpoint the {@code HOST:PORT} at which the gateway contacts the device while they have no session, with an
 *     IPv6 address in brackets; null to wait for the device
 * @param keepaliveSeconds the interval of the gateway's keepalives, up to 65535; 0 for none
 * @param mtu the largest packet that fits the path to the device, at least {@link #MIN_MTU} bytes; null for the
 *     default. A gateway uses the lowest MTU of all devices.
 */
public record DeviceTunnelOptions(
        @Nullable String endpoint,
        int keepaliveSeconds,
        @Nullable Integer mtu) {
    /** The lowest MTU at which an interface can carry IPv6 (RFC 8200 section 5). */
    public static final int MIN_MTU = 1280;

    /** The options of a device that always contacts its gateway first. */
    public static final DeviceTunnelOptions DEFAULT = new DeviceTunnelOptions(null, 0, null);

    private static final Pattern NAMED_ENDPOINT = Pattern.compile("\\w[\\w.-]{0,252}:([1-9]\\d{0,4})");

    /**
     * Creates the options.
     *
     * @throws IllegalArgumentException if the endpoint is malformed or a number is out of range
     */
    public DeviceTunnelOptions {
        if (endpoint != null) {
            requireEndpoint(endpoint);
        }
        if (keepaliveSeconds < 0 || keepaliveSeconds > 65_535) {
            throw new IllegalArgumentException("keepalive must be between 0 and 65535 seconds");
        }
        if (mtu != null && mtu < MIN_MTU) {
            throw new IllegalArgumentException("MTU must be at least " + MIN_MTU);
        }
    }

    /** Returns the argument, or throws {@link IllegalArgumentException} unless it has the form {@code HOST:PORT}. */
    public static String requireEndpoint(String endpoint) {
        Matcher named = NAMED_ENDPOINT.matcher(endpoint);
        if (!named.matches() || Integer.parseInt(named.group(1)) > 65_535) {
            var unused = Endpoint.parse(endpoint);
        }
        return endpoint;
    }
}
