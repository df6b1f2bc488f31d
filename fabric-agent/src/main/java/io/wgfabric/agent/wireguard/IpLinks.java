package io.wgfabric.agent.wireguard;

import io.wgfabric.api.Address;
import io.wgfabric.api.Prefix;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads and changes the system's interfaces, addresses and routes through {@code ip} of iproute2. */
final class IpLinks {
    private static final Pattern HEADER = Pattern.compile("\\d+: ([^:@ ]+)(?:@[^: ]+)?: <([A-Z0-9_,-]*)> mtu (\\d+)");
    private static final Pattern OVERLAY = Pattern.compile("\\s*inet6? ([0-9a-f.:]+)/(?:32|128) .*scope global.*");
    private static final Pattern SOURCE = Pattern.compile(" src ([0-9a-f.:]+)");

    /** The shell command that sets the loose mode; where it may not, it tells what is in force. */
    private static final String LOOSEN =
            "conf=/proc/sys/net/ipv4/conf; { echo 2 > \"$conf/$0/rp_filter\"; } 2>/dev/null"
                    + " || cat \"$conf/$0/rp_filter\" \"$conf/all/rp_filter\"";

    private static final int MAIN_METRIC = 1000;
    private static final int SPARE_METRIC = 500;

    private final Commands commands;

    IpLinks(Commands commands) {
        this.commands = commands;
    }

    /** An interface of the system and its overlay addresses. */
    record Link(boolean up, int mtu, Set<Address> addresses) {}

    /** An interface and its routes, as one call told them. */
    record Sight(Link link, Map<Prefix, IpRoute> routes) {}

    /** The interface, or null if there is none of this name. */
    @Nullable Link find(String name) {
        Sight sight = look(List.of(name)).get(name);
        return sight == null ? null : sight.link();
    }

    /**
     * Returns those interfaces that exist, each with the routes to it in the fabric's tables. One program tells all of
     * it, since starting one costs more than what it does.
     */
    Map<String, Sight> look(List<String> names) {
        StringBuilder batch = new StringBuilder(128);
        for (String name : names) {
            batch.append("addr show dev ").append(name).append('\n');
            batch.append("route show table all dev ").append(name).append('\n');
        }
        byte[] input = batch.toString().getBytes(StandardCharsets.US_ASCII);
        Commands.Output output = commands.run(List.of("ip", "-force", "-batch", "-"), input);
        if (!output.ok() && !output.error().lines().allMatch(IpLinks::tellsMissing)) {
            require(output, "cannot look at the interfaces " + String.join(" and ", names));
        }
        return parse(output.text());
    }

    /** Whether a line of errors only says that an interface does not exist, or vanished in between. */
    private static boolean tellsMissing(String line) {
        return line.isBlank()
                || line.contains("does not exist")
                || line.contains("Cannot find device")
                || line.startsWith("Command failed");
    }

    /**
     * Parses the output of {@link #look}: the header of an interface, its indented lines, then its routes, one a line.
     */
    static Map<String, Sight> parse(String text) {
        Map<String, Sight> sights = new TreeMap<>();
        Sight current = null;
        for (String line : text.lines().toList()) {
            Matcher header = HEADER.matcher(line);
            Matcher overlay = OVERLAY.matcher(line);
            if (header.lookingAt()) {
                boolean up = List.of(header.group(2).split(",", -1)).contains("UP");
                Link link = new Link(up, Integer.parseInt(header.group(3)), new TreeSet<>());
                current = new Sight(link, new TreeMap<>());
                sights.put(header.group(1), current);
            } else if (current == null) {
                throw new TunnelException(
                        "'ip addr show' wrote what is not understood; iproute2 4.0 or newer is needed");
            } else if (overlay.matches()) {
                current.link().addresses().add(Address.parse(overlay.group(1)));
            } else if (!line.startsWith(" ")) {
                IpRoute route = parseRoute(line);
                if (route != null) {
                    current.routes().put(route.destination(), route);
                }
            }
        }
        return sights;
    }

    /** Whether the kernel itself does WireGuard on this interface. */
    boolean isKernelWireGuard(String name) {
        Commands.Output output = commands.run("ip", "-d", "link", "show", "dev", name);
        return output.ok()
                && output.text().lines().anyMatch(line -> line.strip().startsWith("wireguard"));
    }

    static @Nullable IpRoute parseRoute(String line) {
        String target = line.strip().split(" ", 2)[0];
        if (!line.contains(" table " + table(target.equals("default")) + ' ')) {
            return null;
        }
        Prefix destination;
        if (target.equals("default")) {
            // Only a route of IPv6 has a preference among routers (RFC 4191), and always.
            destination = Prefix.parse(line.contains(" pref ") ? "::/0" : "0.0.0.0/0");
        } else if (target.indexOf('/') >= 0) {
            destination = Prefix.parse(target);
        } else {
            destination = Address.parse(target).toPrefix();
        }
        Matcher source = SOURCE.matcher(line);
        return new IpRoute(destination, source.find() ? Address.parse(source.group(1)) : null);
    }

    /** Makes an interface of the kernel's WireGuard; the output says if that cannot be. */
    Commands.Output addWireGuard(String name) {
        return commands.run("ip", "link", "add", "dev", name, "type", "wireguard");
    }

    void delete(String name) {
        Commands.Output output = commands.run("ip", "link", "del", "dev", name);
        if (!isMissing(output)) {
            require(output, "cannot remove interface " + name);
        }
    }

    /** Sets addresses and the MTU by one program; returns false if one failed, which a call for each then tells. */
    boolean set(String name, List<Change.LinkChange> settings) {
        StringBuilder batch = new StringBuilder(256);
        for (Change.LinkChange setting : settings) {
            if (setting instanceof Change.AddAddress add) {
                batch.append(addition(name, add.address()));
            } else {
                batch.append(mtu(name, ((Change.SetMtu) setting).mtu()));
            }
        }
        return batch(batch.toString()).ok();
    }

    private static String addition(String name, Address address) {
        return "addr replace " + address.toPrefix() + " dev " + name + (address.isV4() ? "\n" : " nodad\n");
    }

    private static String mtu(String name, int mtu) {
        return "link set dev " + name + " mtu " + mtu + "\n";
    }

    private Commands.Output batch(String lines) {
        return commands.run(List.of("ip", "-batch", "-"), lines.getBytes(StandardCharsets.US_ASCII));
    }

    void addAddress(String name, Address address) {
        Commands.Output output = batch(addition(name, address));
        if (!address.isV4() && !output.ok() && output.error().contains("Permission denied")) {
            throw new TunnelException("cannot set address " + address + " on " + name
                    + ": IPv6 is switched off; set net.ipv6.conf.default.disable_ipv6=0");
        }
        require(output, "cannot set address " + address + " on " + name);
    }

    void removeAddress(String name, Address address) {
        Commands.Output output =
                commands.run("ip", "addr", "del", address.toPrefix().toString(), "dev", name);
        if (!output.error().contains("Cannot assign requested address")) {
            require(output, "cannot remove address " + address + " from " + name);
        }
    }

    void setMtu(String name, int mtu) {
        require(batch(mtu(name, mtu)), "cannot set the MTU of " + name);
    }

    Commands.Output setUp(String name) {
        return commands.run("ip", "link", "set", "dev", name, "up");
    }

    /**
     * Sets the reverse path filter to loose: while a pair moves, its packets arrive on a plane to which no route of
     * their source points.
     */
    void loosenReversePath(String name) {
        Commands.Output output = commands.run("sh", "-c", LOOSEN, name);
        List<String> inForce = output.text().lines().map(String::strip).toList();
        if (inForce.contains("1") && !inForce.contains("2")) {
            throw new TunnelException("the reverse path filter of " + name
                    + " is strict and /proc/sys cannot be written: set net.ipv4.conf.all.rp_filter=2 on this host");
        }
    }

    /**
     * Carries out many changes of routes in one call, in their order.
     *
     * @param names the names of the interfaces of both planes
     */
    void changeRoutes(List<String> names, List<Change.RouteChange> changes) {
        StringBuilder batch = new StringBuilder(64 * changes.size());
        changes.forEach(change ->
                batch.append(command(change, names.get(change.plane()))).append('\n'));
        if (batch(batch.toString()).ok()) {
            return;
        }
        // The call stopped at a change that failed. One call for each change tells which one; a route that is gone
        // already is no error.
        for (Change.RouteChange change : changes) {
            String command = command(change, names.get(change.plane()));
            Commands.Output output = batch(command + "\n");
            boolean gone = change instanceof Change.RemoveRoute
                    && (output.error().contains("No such process")
                            || output.error().contains("table does not exist"));
            if (!gone) {
                require(output, "'ip " + command + "' failed");
            }
        }
    }

    /**
     * Returns the command for a change of a route. The metric lets both planes have a route to one destination, of
     * which the spare plane's counts, and leaves alone what somebody else routes there.
     */
    private static String command(Change.RouteChange change, String name) {
        String table = " table " + table(change.destination().length() == 0);
        if (change instanceof Change.PutRoute put) {
            String source = put.source() == null ? "" : " src " + put.source();
            int metric = put.plane() == ActualNetwork.MAIN ? MAIN_METRIC : SPARE_METRIC;
            return "route replace " + put.destination() + " dev " + name + source + " metric " + metric + table;
        }
        return "route del " + change.destination() + " dev " + name + table;
    }

    private static int table(boolean toExit) {
        return toExit ? RoutingRules.EXIT_TABLE : RoutingRules.TABLE;
    }

    /**
     * Removes the fabric's routes from the main table. Older agents put them there, where WireGuard's own packets find
     * them too.
     */
    void clearMainTable(List<String> names) {
        StringBuilder batch = new StringBuilder(64);
        names.forEach(name -> batch.append("route flush table main proto boot dev ")
                .append(name)
                .append('\n'));
        for (String family : new String[] {"-4", "-6"}) {
            // An interface that does not exist has no routes either.
            commands.run(
                    List.of("ip", "-force", family, "-batch", "-"),
                    batch.toString().getBytes(StandardCharsets.US_ASCII));
        }
    }

    private static boolean isMissing(Commands.Output output) {
        return !output.ok()
                && (output.error().contains("does not exist") || output.error().contains("Cannot find device"));
    }

    static void require(Commands.Output output, String what) {
        if (!output.ok()) {
            String hint = output.error().contains("Operation not permitted")
                    ? "; run as root or give the process CAP_NET_ADMIN"
                    : "";
            throw new TunnelException(what + ": " + output.reason() + hint);
        }
    }
}
