package io.wgfabric.agent.internal.routing;

import static io.wgfabric.agent.internal.system.JsonOutput.text;

import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.system.JsonOutput;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.agent.internal.wireguard.IpRoute;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Reads and changes network interfaces, addresses and routes with the iproute2 {@code ip} command. */
public final class Iproute2Client {

    private static final int STRICT_RP_FILTER = 1;
    private static final int LOOSE_RP_FILTER = 2;
    private static final Logger LOGGER = System.getLogger(Iproute2Client.class.getName());

    private static final int MAIN_METRIC = 1000;
    private static final int SPARE_METRIC = 500;

    private final ProcessRunner runner;

    /** The interfaces whose strict reverse path filter has been logged. */
    private final Set<String> strictInterfaces = ConcurrentHashMap.newKeySet();

    public Iproute2Client(ProcessRunner runner) {
        this.runner = runner;
    }

    /** The up flag, MTU and overlay addresses of a network interface. */
    public record LinkState(boolean up, int mtu, Set<Address> addresses) {}

    /** The state and routes of a network interface, read by one {@code ip} call. */
    public record LinkSnapshot(LinkState link, Map<Prefix, IpRoute> routes) {}

    /** Returns the named interface, or null if it does not exist. */
    public @Nullable LinkState find(String name) {
        LinkSnapshot snapshot = query(List.of(name)).get(name);
        return snapshot == null ? null : snapshot.link();
    }

    /**
     * Reads the state and overlay routes of the named interfaces. Omits missing interfaces. Starts only one {@code ip}
     * process.
     */
    public Map<String, LinkSnapshot> query(List<String> names) {
        List<String> commands = names.stream()
                .flatMap(name -> Stream.of("addr show dev " + name, "route show table all dev " + name))
                .toList();
        ProcessRunner.Result result = runJsonBatch(runner, List.of(), commands);
        if (!result.isSuccess() && !result.stderr().lines().allMatch(Iproute2Client::isMissingDeviceError)) {
            checkSuccess(result, "cannot read the state of interface " + String.join(" and ", names));
        }
        return parse(result.text());
    }

    /**
     * Returns whether a line of stderr merely reports a missing interface. The interface may have just been deleted.
     */
    private static boolean isMissingDeviceError(String line) {
        return line.isBlank()
                || line.contains("does not exist")
                || line.contains("Cannot find device")
                || line.startsWith("Command failed");
    }

    /** Runs all commands with one {@code ip} process, even if some fail. Each query prints a {@link JsonOutput} document. */
    public static ProcessRunner.Result runJsonBatch(ProcessRunner runner, List<String> options, List<String> commands) {
        List<String> command = new ArrayList<>(List.of("ip", "-json", "-Numeric", "-force"));
        command.addAll(options);
        command.addAll(List.of("-batch", "-"));
        return runner.run(command, (String.join("\n", commands) + "\n").getBytes(StandardCharsets.US_ASCII));
    }

    /** Parses the output of {@link #query}. The document with an interface precedes that with its routes. */
    public static Map<String, LinkSnapshot> parse(String output) {
        Map<String, LinkSnapshot> snapshots = new TreeMap<>();
        List<JsonNode> documents = JsonOutput.documents(output).toList();
        for (int index = 0; index < documents.size(); index++) {
            Map<Prefix, IpRoute> routes = new TreeMap<>();
            if (index + 1 < documents.size()) {
                JsonOutput.read(documents.get(index + 1).valueStream(), Iproute2Client::parseRoute)
                        .forEach(route -> routes.put(route.destination(), route));
            }
            documents
                    .get(index)
                    .valueStream()
                    .filter(link -> link.has("ifname"))
                    .forEach(link -> snapshots.put(text(link, "ifname"), new LinkSnapshot(parseLink(link), routes)));
        }
        return snapshots;
    }

    private static LinkState parseLink(JsonNode link) {
        List<Address> addresses = JsonOutput.read(link.path("addr_info").valueStream(), entry -> {
            Address address = Address.parse(text(entry, "local"));
            boolean isGlobal = text(entry, "scope").equals("0");
            return isGlobal && entry.path("prefixlen").asInt(0) == address.bits() && !entry.has("deprecated")
                    ? address
                    : null;
        });
        return new LinkState(JsonOutput.hasFlag(link, "UP"), link.path("mtu").asInt(0), new TreeSet<>(addresses));
    }

    /** Returns null for routes other than the agent's. Newer versions of {@code ip} also list routes without an interface. */
    private static @Nullable IpRoute parseRoute(JsonNode entry) {
        // IPv6 routes always show a router preference (RFC 4191); IPv4 routes never do.
        HostRoute route = HostRoute.of(entry, !entry.has("pref"));
        return route.isUnicast()
                        && route.table()
                                .equals(Integer.toString(
                                        table(route.destination().length() == 0)))
                ? new IpRoute(route.destination(), route.source(), route.mtu())
                : null;
    }

    public boolean isKernelWireGuard(String name) {
        return JsonOutput.entries(runner.run("ip", "-json", "-details", "link", "show", "dev", name)
                        .text())
                .anyMatch(link -> text(link.path("linkinfo"), "info_kind").equals("wireguard"));
    }

    /** Tries to create a kernel WireGuard interface. The caller must check the result. */
    public ProcessRunner.Result addWireGuard(String name) {
        return runner.run("ip", "link", "add", "dev", name, "type", "wireguard");
    }

    public void delete(String name) {
        ProcessRunner.Result result = runner.run("ip", "link", "del", "dev", name);
        if (!isMissing(result)) {
            checkSuccess(result, "cannot delete interface " + name);
        }
    }

    /**
     * Sets an interface's addresses and MTU, and brings it up, with one {@code ip} call. Returns whether every change
     * succeeded.
     */
    public boolean applyBatch(String name, List<WireGuardChange.LinkChange> settings) {
        StringBuilder batch = new StringBuilder(256);
        for (WireGuardChange.LinkChange setting : settings) {
            batch.append(
                    switch (setting) {
                        case WireGuardChange.AddAddress add -> addAddressCommand(name, add.address());
                        case WireGuardChange.SetMtu set -> setMtuCommand(name, set.mtu());
                        default -> bringUpCommand(name);
                    });
        }
        return runBatch(batch.toString()).isSuccess();
    }

    private static String addAddressCommand(String name, Address address) {
        return "addr replace " + address.toPrefix() + " dev " + name + (address.isV4() ? "\n" : " nodad\n");
    }

    private static String setMtuCommand(String name, int mtu) {
        return "link set dev " + name + " mtu " + mtu + "\n";
    }

    private static String bringUpCommand(String name) {
        return "link set dev " + name + " up\n";
    }

    private ProcessRunner.Result runBatch(String lines) {
        return runner.run(List.of("ip", "-batch", "-"), lines.getBytes(StandardCharsets.US_ASCII));
    }

    public void addAddress(String name, Address address) {
        ProcessRunner.Result result = runBatch(addAddressCommand(name, address));
        if (!address.isV4() && !result.isSuccess() && result.stderr().contains("Permission denied")) {
            throw new NetworkConfigException("cannot add address " + address + " to " + name
                    + ": IPv6 is disabled; set net.ipv6.conf.default.disable_ipv6=0");
        }
        checkSuccess(result, "cannot add address " + address + " to " + name);
    }

    public void removeAddress(String name, Address address) {
        ProcessRunner.Result result =
                runner.run("ip", "addr", "del", address.toPrefix().toString(), "dev", name);
        if (!result.stderr().contains("Cannot assign requested address")) {
            checkSuccess(result, "cannot remove address " + address + " from " + name);
        }
    }

    /**
     * Lists exactly these subnets among an interface's addresses, with their network address. They add no subnet route,
     * and are deprecated and limited in scope so that the host does not send from them.
     */
    public void setSubnets(String name, List<Prefix> subnets) {
        StringBuilder batch = new StringBuilder("addr flush dev " + name + " deprecated\n");
        subnets.forEach(subnet -> batch.append("addr replace " + subnet + " dev " + name
                + " noprefixroute preferred_lft 0" + (subnet.isV4() ? " scope host\n" : " nodad\n")));
        checkSuccess(runBatch(batch.toString()), "cannot add the subnets " + subnets + " to " + name);
    }

    public void setMtu(String name, int mtu) {
        checkSuccess(runBatch(setMtuCommand(name, mtu)), "cannot set the MTU of " + name);
    }

    public ProcessRunner.Result bringUp(String name) {
        return runBatch(bringUpCommand(name));
    }

    /**
     * Enables loose reverse path filtering on the named interface. While a peer migrates between interfaces, its
     * packets arrive on one that the route to their source does not use.
     */
    public void setLooseRpFilter(String name) {
        try {
            Files.writeString(rpFilterFile(name), Integer.toString(LOOSE_RP_FILTER));
        } catch (IOException e) {
            if (hasStrictRpFilter(name)) {
                throw new NetworkConfigException(
                        "the reverse path filter of " + name + " is strict and /proc/sys is not writable:"
                                + " set net.ipv4.conf.all.rp_filter=2 on this host",
                        e);
            }
        }
    }

    /**
     * Like {@link #setLooseRpFilter}, if another program has made the filter strict. udev applies the host's sysctl
     * settings to each new interface, and {@code sysctl --system} to all. Only logs a failure, which loses packets
     * during a key rotation but must not stop the maintenance of routes.
     */
    public void restoreLooseRpFilter(String name) {
        try {
            if (hasStrictRpFilter(name)) {
                setLooseRpFilter(name);
            }
        } catch (NetworkConfigException e) {
            if (strictInterfaces.add(name)) {
                LOGGER.log(Level.WARNING, "Key rotations can lose packets, because {0}", e.getMessage());
            }
        }
    }

    private static boolean hasStrictRpFilter(String name) {
        try {
            // The higher of the two values applies.
            return Math.max(rpFilter(name), rpFilter("all")) == STRICT_RP_FILTER;
        } catch (IOException e) {
            // The interface does not exist.
            return false;
        }
    }

    private static int rpFilter(String name) throws IOException {
        return Integer.parseInt(Files.readAllLines(rpFilterFile(name)).get(0));
    }

    private static Path rpFilterFile(String name) {
        return Path.of("/proc/sys/net/ipv4/conf", name, "rp_filter");
    }

    /** Applies route changes in order. {@code names} holds the names of the main and spare interfaces. */
    public void changeRoutes(List<String> names, List<WireGuardChange.RouteChange> changes) {
        StringBuilder batch = new StringBuilder(64 * changes.size());
        changes.forEach(change ->
                batch.append(routeCommand(change, names.get(change.slot()))).append('\n'));
        if (runBatch(batch.toString()).isSuccess()) {
            return;
        }
        // The batch stopped at a failed change. Repeat the changes one by one to identify it. Removing a missing route
        // is not an error.
        for (WireGuardChange.RouteChange change : changes) {
            String command = routeCommand(change, names.get(change.slot()));
            ProcessRunner.Result result = runBatch(command + "\n");
            boolean alreadyRemoved = change instanceof WireGuardChange.RemoveRoute
                    && (result.stderr().contains("No such process")
                            || result.stderr().contains("table does not exist"));
            if (!alreadyRemoved) {
                checkSuccess(result, "'ip " + command + "' failed");
            }
        }
    }

    /**
     * Returns the {@code ip} command for a route change. The metrics let both interfaces have a route to the same
     * destination, with the spare taking precedence, and avoid replacing other programs' routes.
     */
    private static String routeCommand(WireGuardChange.RouteChange change, String name) {
        String table = " table " + table(change.destination().length() == 0);
        if (change instanceof WireGuardChange.PutRoute put) {
            String source = put.source() == null ? "" : " src " + put.source();
            String mtu = put.mtu() == 0 ? "" : " mtu " + put.mtu();
            int metric = put.slot() == ObservedWireGuardState.MAIN ? MAIN_METRIC : SPARE_METRIC;
            return "route replace " + put.destination() + " dev " + name + source + " metric " + metric + mtu + table;
        }
        return "route del " + change.destination() + " dev " + name + table;
    }

    private static int table(boolean defaultRoute) {
        return defaultRoute ? HostResources.EXIT_ROUTING_TABLE : HostResources.OVERLAY_ROUTING_TABLE;
    }

    private static boolean isMissing(ProcessRunner.Result result) {
        return !result.isSuccess()
                && (result.stderr().contains("does not exist")
                        || result.stderr().contains("Cannot find device"));
    }

    public static void checkSuccess(ProcessRunner.Result result, String message) {
        if (!result.isSuccess()) {
            String hint = result.stderr().contains("Operation not permitted")
                    ? "; run as root or grant the process CAP_NET_ADMIN"
                    : "";
            throw new NetworkConfigException(message + ": " + result.errorMessage() + hint);
        }
    }
}
