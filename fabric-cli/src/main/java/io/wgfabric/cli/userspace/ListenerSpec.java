package io.wgfabric.cli.userspace;

import io.wgfabric.manager.internal.storage.HostPort;
import io.wgfabric.peer.internal.proxy.ProxyServer;
import io.wgfabric.peer.internal.proxy.SocketProvider;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A proxy or port forward, as given on the command line.
 *
 * @param target null for a proxy
 */
record ListenerSpec(Kind kind, HostPort local, @Nullable HostPort target, boolean udp) {
    private static final String PORT = "\\d{1,5}";
    private static final String HOST = "(?:[\\w.-]+|\\[[0-9a-fA-F:.]+]):";
    private static final String ADDRESS = "(?:" + HOST + ")?" + PORT;
    private static final String PROTOCOL = "(?:/tcp|/udp)?";

    enum Kind {
        SOCKS5("--socks5", ADDRESS, "[HOST:]PORT"),
        HTTP_PROXY("--http-proxy", ADDRESS, "[HOST:]PORT"),
        FORWARD("--forward", ADDRESS + "=" + HOST + PORT + PROTOCOL, "[HOST:]PORT=NODE:PORT[/udp]"),
        EXPOSE("--expose", PORT + "=" + ADDRESS + PROTOCOL, "PORT=[HOST:]PORT[/udp]");

        private final String option;
        private final String pattern;
        private final String syntax;

        Kind(String option, String pattern, String syntax) {
            this.option = option;
            this.pattern = pattern;
            this.syntax = syntax;
        }
    }

    static ListenerSpec parse(Kind kind, String text) {
        String error = "invalid " + kind.option + " '" + text + "': expected ";
        if (!text.matches(kind.pattern)) {
            throw new IllegalArgumentException(error + kind.syntax);
        }
        String[] parts = text.split("[=/]", -1);
        try {
            return new ListenerSpec(
                    kind,
                    parseAddress(parts[0]),
                    parts.length > 1 ? parseAddress(parts[1]) : null,
                    text.endsWith("/udp"));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(error + "ports from 1 to 65535", e);
        }
    }

    private static HostPort parseAddress(String text) {
        return HostPort.parse(text.matches(PORT) ? "127.0.0.1:" + text : text, 0);
    }

    /** Binds the port, and returns whether other hosts can reach the overlay through it. */
    boolean bind(ProxyServer server, SocketProvider overlay) throws IOException {
        try {
            InetSocketAddress bound = switch (kind) {
                case SOCKS5 -> server.bindSocks(local.resolve(), overlay);
                case HTTP_PROXY -> server.bindHttp(local.resolve(), overlay);
                case FORWARD -> bindForward(server, SocketProvider.HOST, local.resolve(), overlay);
                case EXPOSE -> bindForward(server, overlay, new InetSocketAddress(local.port()), SocketProvider.HOST);
            };
            return kind != Kind.EXPOSE && !bound.getAddress().isLoopbackAddress();
        } catch (IOException e) {
            throw new IOException(
                    "cannot listen on " + source() + " (" + e.getMessage() + "); change " + kind.option, e);
        }
    }

    private InetSocketAddress bindForward(
            ProxyServer server, SocketProvider from, InetSocketAddress address, SocketProvider to) throws IOException {
        var destination = InetSocketAddress.createUnresolved(
                Objects.requireNonNull(target).host(), target.port());
        return udp
                ? server.bindUdpForward(from, address, to, destination)
                : server.bindTcpForward(from, address, to, destination);
    }

    private String source() {
        return (kind == Kind.EXPOSE ? "overlay port " + local.port() : local.toString()) + (udp ? "/udp" : "");
    }

    String describe() {
        return switch (kind) {
            case SOCKS5 -> "SOCKS5 proxy on " + source();
            case HTTP_PROXY -> "HTTP proxy on " + source();
            case FORWARD, EXPOSE -> "Forwarding " + source() + " to " + target;
        };
    }
}
