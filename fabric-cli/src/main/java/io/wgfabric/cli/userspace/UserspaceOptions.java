package io.wgfabric.cli.userspace;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The command-line options of a userspace peer. Every agent loads this class, so it only holds their text. */
public final class UserspaceOptions {
    @Option(
            names = "--userspace",
            description = "Run without root or a TUN device (env FABRIC_USERSPACE=yes). "
                    + "Programs reach the overlay through --socks5, --http-proxy and "
                    + "--forward. Any local user can use those ports.")
    private boolean userspace;

    @Option(
            names = "--socks5",
            paramLabel = "ADDR",
            description = "Serve a SOCKS5 proxy to the overlay on HOST:PORT, or on a loopback PORT.")
    private @Nullable String socks5;

    @Option(
            names = "--http-proxy",
            paramLabel = "ADDR",
            description = "Serve an HTTP proxy to the overlay on HOST:PORT, or on a loopback PORT.")
    private @Nullable String httpProxy;

    @Option(
            names = "--forward",
            paramLabel = "LOCAL=NODE:PORT",
            description = "Forward a local HOST:PORT or a loopback PORT to a node, e.g. "
                    + "5432=db-1:5432. Append /udp for UDP. Repeatable.")
    private @Nullable List<String> forwards;

    @Option(
            names = "--expose",
            paramLabel = "PORT=ADDR",
            description = "Forward an overlay port of this node to HOST:PORT or a loopback "
                    + "PORT, e.g. 80=8080. Append /udp for UDP. Repeatable.")
    private @Nullable List<String> exposed;

    private static @Nullable List<String> toList(@Nullable String value) {
        return value == null ? null : List.of(value);
    }

    public boolean isEnabled() {
        return userspace
                || switch (System.getenv().getOrDefault("FABRIC_USERSPACE", "").toLowerCase(Locale.ROOT)) {
                    case "yes", "true", "1" -> true;
                    case "no", "false", "0", "" -> false;
                    default -> throw new IllegalArgumentException("FABRIC_USERSPACE must be 'yes' or 'no'");
                };
    }

    /** Rejects these options for a node that has a WireGuard interface. */
    public void requireUnused() {
        if (isEnabled()) {
            throw new IllegalArgumentException("this node did not join with --userspace; to change that,"
                    + " run 'fabric peer leave' and join again");
        }
        if (socks5 != null || httpProxy != null || forwards != null || exposed != null) {
            throw new IllegalArgumentException(
                    "--socks5, --http-proxy, --forward and --expose require a node that joins with --userspace");
        }
    }

    /** Replaces the stored values of each option that is given. */
    ListenerSettings applyTo(ListenerSettings stored) {
        return new ListenerSettings(
                replace(stored.socks5(), toList(socks5)),
                replace(stored.httpProxy(), toList(httpProxy)),
                replace(stored.forward(), forwards),
                replace(stored.expose(), exposed));
    }

    private static List<String> replace(List<String> stored, @Nullable List<String> given) {
        return given == null ? stored : given.equals(List.of("none")) ? List.of() : given;
    }
}
