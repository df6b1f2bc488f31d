package io.wgfabric.agent.wireguard;

import io.wgfabric.api.Endpoint;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The programs by which a host chooses its name servers. Each is told of the agent's in its own way. */
public enum HostResolver {
    /** systemd-resolved sends the fabric's domains to a server of the fabric's link, and no other. */
    RESOLVED,
    /** NetworkManager does the same where it runs dnsmasq. */
    NETWORK_MANAGER,
    /** resolvconf knows neither domains nor ports: the agent is the first server, at port 53, and passes other names on. */
    RESOLVCONF,
    /** Somebody else writes {@code /etc/resolv.conf}, which is left alone. */
    NONE;

    private static final Path FILE = Path.of("/etc/resolv.conf");
    private static final Commands COMMANDS = new Commands(List.of());

    /** Returns the text of resolv.conf(5); empty if it cannot be read. */
    public static String settings() {
        try {
            return Files.readString(FILE, StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            return "";
        }
    }

    /** Returns the program that is in charge now, by those settings and by what runs. */
    public static HostResolver of(String settings) {
        if (settings.contains("nameserver 127.0.0.53") && Files.isDirectory(Path.of("/run/systemd/resolve"))) {
            return RESOLVED;
        }
        if (settings.contains("nameserver 127.") && Files.exists(Path.of("/run/NetworkManager/dnsmasq.pid"))) {
            return NETWORK_MANAGER;
        }
        // A cache on the loopback interface would pass questions to the agent, which knows no other server.
        boolean writes = settings.contains("by resolvconf")
                && !settings.contains("nameserver 127.")
                && !settings.contains("nameserver ::1");
        return writes && Files.isDirectory(Path.of("/run/resolvconf")) ? RESOLVCONF : NONE;
    }

    /**
     * Tells it of the agent's server.
     *
     * @param domains the fabric's own, in which short names are searched, and then all others that the server is for
     * @throws TunnelException if it does not take that
     */
    public void register(String link, Endpoint server, List<String> domains) {
        switch (this) {
            case RESOLVED -> {
                // The server comes last: until the link is no default route, it would get all names.
                run("", "resolvectl default-route " + link + " no");
                run("", "resolvectl domain " + link + " " + String.join(" ~", domains));
                run("", "resolvectl dnssec " + link + " no");
                run("", "resolvectl dnsovertls " + link + " no");
                run("", "resolvectl dns " + link + " " + server);
            }
            case NETWORK_MANAGER ->
                dnsmasq(
                        link,
                        "server=/" + String.join("/", domains) + "/" + server.address() + "#" + server.port() + "\n");
            case RESOLVCONF ->
                run(
                        "nameserver " + server.address() + "\nsearch " + domains.get(0) + "\n",
                        "resolvconf -a " + entry(link));
            case NONE -> {}
        }
    }

    /** Takes back what {@link #register} told it; nothing happens if it was not told. */
    public void withdraw(String link) {
        switch (this) {
            case RESOLVED -> COMMANDS.run("resolvectl", "revert", link);
            case NETWORK_MANAGER -> dnsmasq(link, "");
            case RESOLVCONF -> COMMANDS.run("resolvconf", "-d", entry(link));
            case NONE -> {}
        }
    }

    /** Returns a name that both Debian's resolvconf and openresolv put before those of physical lines. */
    private static String entry(String link) {
        return "tun0." + link;
    }

    private static void dnsmasq(String link, String line) {
        Path file = Path.of("/etc/NetworkManager/dnsmasq.d", "wgfabric-" + link + ".conf");
        try {
            if (!line.isEmpty()) {
                Files.writeString(file, line);
            } else if (!Files.deleteIfExists(file)) {
                return;
            }
        } catch (IOException e) {
            throw new TunnelException("cannot write " + e.getMessage(), e);
        }
        run("", "nmcli general reload dns-full");
    }

    private static void run(String input, String command) {
        Commands.Output output =
                COMMANDS.run(List.of(command.split(" ", -1)), input.getBytes(StandardCharsets.US_ASCII));
        if (!output.ok()) {
            throw new TunnelException("'" + command + "' failed: " + output.reason());
        }
    }
}
