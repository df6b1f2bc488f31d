package io.wgfabric.cli.migration;

import static io.wgfabric.agent.internal.system.JsonOutput.text;

import io.wgfabric.agent.internal.firewall.HostInterfaces;
import io.wgfabric.agent.internal.routing.HostRoute;
import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.system.JsonOutput;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the network configuration of this host. What it cannot read, for lack of a program or a privilege, is empty.
 */
final class HostInspector {
    /** A route of the main table. */
    record Route(Prefix destination, String interfaceName) {}

    /**
     * The settings that decide where the clients of a server can connect.
     *
     * @param routes those of the main table, without the overlay's
     * @param containerSubnets the subnets of local containers and virtual machines
     */
    record Snapshot(
            boolean forwardsV4,
            boolean forwardsV6,
            List<Route> routes,
            List<Prefix> containerSubnets,
            List<FirewallRule> firewall) {}

    /**
     * A listening socket or an established connection.
     *
     * @param local null for the wildcard address
     * @param interfaceName the interface that it is bound to, or an empty string
     * @param remote null if it is listening
     */
    record HostSocket(
            @Nullable Address local,
            String interfaceName,
            int port,
            @Nullable Address remote) {}

    private static final Pattern SOCKET =
            Pattern.compile("(?m)^\\w+ +(LISTEN|UNCONN|ESTAB) +\\d+ +\\d+ +([^% ]+)%?(\\S*):(\\d+) +([^% ]+)\\S*:\\S+");

    /** A cutover must finish even if the operator's terminal closes. */
    private final ProcessRunner runner = ProcessRunner.detached();

    private final Set<String> overlayInterfaces;

    HostInspector(String overlayInterface) {
        overlayInterfaces = new HostResources(overlayInterface).wireGuardInterfaces();
    }

    ProcessRunner runner() {
        return runner;
    }

    String output(String... command) {
        return ProcessRunner.locate(command[0]) == null
                ? ""
                : runner.run(command).text().strip();
    }

    /** Finds the interface that has the file's key. If a hook sets the key, it has the name that wg-quick gives it. */
    Optional<RunningServer> findServer(WgQuickFile file, String defaultName) {
        Optional<PublicKey> key =
                file.server().value("PrivateKey", WgQuickFile::parseKey).map(ServerConfig::publicKey);
        return Stream.of(output("wg", "show", "interfaces").split("\\s+", -1))
                .filter(name -> !name.isEmpty() && !overlayInterfaces.contains(name))
                .filter(name -> key.isPresent() ? hasKey(name, key.get()) : name.equals(defaultName))
                .findFirst()
                .map(this::readInterface);
    }

    boolean hasKey(String interfaceName, PublicKey key) {
        return output("wg", "show", interfaceName, "public-key").equals(key.toString());
    }

    RunningServer readInterface(String name) {
        List<AddressWithPrefix> addresses = JsonOutput.read(
                JsonOutput.entries(output("ip", "-json", "-Numeric", "address", "show", "dev", name))
                        .flatMap(link -> link.path("addr_info").valueStream())
                        .filter(entry -> text(entry, "scope").equals("0")),
                entry -> AddressWithPrefix.parse(text(entry, "local") + "/" + text(entry, "prefixlen")));
        return new RunningServer(name, WgQuickFile.parse(output("wg", "showconf", name)), addresses);
    }

    /** Returns the configuration files of dnsmasq, Pi-hole and Unbound that select an interface by this name. */
    List<String> resolverFilesNaming(String interfaceName) {
        String setting = "^\\s*interface\\s*[=:].*\\b" + interfaceName + "\\b";
        return output(
                        "grep",
                        "-rlsE",
                        setting,
                        "/etc/dnsmasq.conf",
                        "/etc/dnsmasq.d",
                        "/etc/pihole/dnsmasq.conf",
                        "/etc/unbound")
                .lines()
                .toList();
    }

    List<HostSocket> sockets() {
        return parseSockets(output("ss", "--no-header", "--numeric", "--all", "--tcp", "--udp"));
    }

    static List<HostSocket> parseSockets(String listing) {
        return SOCKET.matcher(listing)
                .results()
                .map(match -> new HostSocket(
                        socketAddress(match.group(2)),
                        match.group(3),
                        Integer.parseInt(match.group(4)),
                        socketAddress(match.group(5))))
                .toList();
    }

    private static @Nullable Address socketAddress(String text) {
        String address = text.replaceAll("^\\[(::ffff:)?|]$", "");
        return Set.of("*", "0.0.0.0", "::").contains(address) ? null : Address.parse(address);
    }

    static boolean isPortInUse(int port) {
        try (DatagramSocket socket = new DatagramSocket(null)) {
            socket.bind(new InetSocketAddress(port));
            return false;
        } catch (SocketException e) {
            return true;
        }
    }

    /** @param agentSysctls the forwarding sysctls that the agent has enabled, which forward only overlay traffic */
    Snapshot snapshot(String serverInterface, Set<String> agentSysctls) throws IOException {
        List<Route> routes = new ArrayList<>();
        List<FirewallRule> rules = new ArrayList<>();
        for (boolean v4 : new boolean[] {true, false}) {
            HostRoute.list(JsonOutput.entries(output("ip", "-json", "-Numeric", v4 ? "-4" : "-6", "route")), v4)
                    .stream()
                    .filter(route ->
                            route.isUnicast() && !route.link().isEmpty() && !overlayInterfaces.contains(route.link()))
                    .forEach(route -> routes.add(new Route(route.destination(), route.link())));
            String family = v4 ? "ip" : "ip6";
            rules.addAll(FirewallRule.parseIptables(family, output(family + "tables-save")));
        }
        rules.addAll(FirewallRule.parseNftables(
                output("nft", "--stateless", "list", "ruleset"),
                output("iptables-save", "--version").contains("nf_tables")));
        return new Snapshot(
                forwards("ipv4", serverInterface, agentSysctls),
                forwards("ipv6", "all", agentSysctls),
                routes,
                HostInterfaces.read(overlayInterfaces).containerSubnets(),
                rules);
    }

    private static boolean forwards(String family, String interfaceName, Set<String> agentSysctls) throws IOException {
        Path sysctl = Path.of("/proc/sys/net", family, "conf", interfaceName, "forwarding");
        return !agentSysctls.contains(family + "/" + interfaceName)
                && Files.exists(sysctl)
                && !Files.readString(sysctl).startsWith("0");
    }

    static Prefix defaultRoute(boolean v4) {
        return Prefix.parse(v4 ? "0.0.0.0/0" : "::/0");
    }
}
