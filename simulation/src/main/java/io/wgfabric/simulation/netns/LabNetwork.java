package io.wgfabric.simulation.netns;

import io.wgfabric.api.Address;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Role;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.DebianPackages;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.machine.Shell;
import io.wgfabric.simulation.machine.TestFiles;
import io.wgfabric.simulation.machine.TestNetwork;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A network of hosts, each in a network namespace of its own. What connects them is in a namespace as well, so that the
 * machine itself gets no address, no route and no interface. What a killed process left is removed by the next one.
 *
 * <pre>{@code
 * try (LabNetwork network = LabNetwork.open(LabNetwork.Layout.BRIDGE)) {
 *     LabHost one = network.add("one", "10.77.0.1");
 *     boolean reached = one.reaches(network.add("two", "10.77.0.2").address());
 * }
 * }</pre>
 *
 * Needs root; {@link #whyNot} says what is missing.
 */
public final class LabNetwork extends TestNetwork {
    private static final Prefix SUBNET = Prefix.parse("10.77.0.0/16");
    private static final Map<String, String> PACKAGES =
            Map.of("ip", "iproute2", "fping", "fping", "mount", "mount", "setsid", "util-linux");
    private static final String USERSPACE_VARIABLE = "WG_QUICK_USERSPACE_IMPLEMENTATION";

    /**
     * The limit of hosts on a bridge: more of them, all talking, fill the neighbour table that all namespaces of a
     * machine share.
     */
    private static final int BRIDGE_HOSTS = 30;

    /** The ways to connect the hosts. */
    public enum Layout {
        /** One broadcast domain. */
        BRIDGE,
        /** A router with a line to each host: for many hosts. */
        ROUTED;

        public static Layout forHosts(int count) {
            return count <= BRIDGE_HOSTS ? BRIDGE : ROUTED;
        }
    }

    /** The other end of a host's cable. */
    private record Port(LabHost router, String name) {}

    private final LabId id = LabId.next();
    private final Layout layout;
    private final LabHost wire;
    private final Map<LabHost, Port> ports = new HashMap<>();

    private LabNetwork(Layout layout, Path logs) {
        super(logs);
        this.layout = layout;
        LabRegister.add(id, directory());
        closeOnShutdown();
        wire = new LabHost(this, "net", Address.parse("169.254.1.1"));
        wire.sh("ip link set lo up");
        if (layout == Layout.BRIDGE) {
            wire.sh("ip link add bridge up type bridge");
        }
    }

    /** Returns the reason why there can be no such network here; empty if there can be one. */
    public static Optional<String> whyNot() {
        if (!System.getProperty("os.name", "").startsWith("Linux")) {
            return Optional.of("network namespaces exist on Linux only");
        }
        for (String program : PACKAGES.keySet()) {
            if (!Shell.isInstalled(program)) {
                return Optional.of("'" + program + "' is not installed");
            }
        }
        LabId probe = LabId.next();
        Shell.Result made = Shell.run("ip", "netns", "add", probe.namespace("net"));
        Shell.run("ip", "netns", "del", probe.namespace("net"));
        return made.ok() ? Optional.empty() : Optional.of("cannot make network namespaces: " + made.reason());
    }

    /** Opens a network whose logs stay in {@link #LOGS}. */
    public static LabNetwork open(Layout layout) {
        return open(layout, DEFAULT_LOG_DIRECTORY, line -> {});
    }

    /**
     * Opens a network; on Debian it installs the programs that are missing for that.
     *
     * @param say gets a line about what is installed or removed
     * @throws LabException if this machine or the rights of this process do not allow it
     */
    public static LabNetwork open(Layout layout, Path logs, Consumer<String> say) {
        if (!Shell.run("id", "-u").out().strip().equals("0")) {
            throw new LabException(
                    "the lab makes network namespaces and WireGuard interfaces and must run as root: use sudo");
        }
        DebianPackages.ensureInstalled(PACKAGES, say);
        whyNot().ifPresent(why -> {
            throw new LabException("this machine cannot have the lab: " + why);
        });
        if (sweep() > 0) {
            say.accept("removed the remains of a lab that had been killed");
        }
        return new LabNetwork(layout, logs);
    }

    /**
     * Removes the remains of labs that were killed.
     *
     * @return how many there were
     */
    static int sweep() {
        List<LabRegister.Remains> abandoned = LabRegister.abandoned();
        for (LabRegister.Remains remains : abandoned) {
            Namespaces.remove(namespaces(remains.id()));
            TestFiles.deleteRecursively(remains.folder());
            LabRegister.remove(remains.id());
        }
        return abandoned.size();
    }

    private static List<String> namespaces(LabId id) {
        return Namespaces.all().stream()
                .filter(name -> LabId.ofNamespace(name).equals(Optional.of(id)))
                .toList();
    }

    /**
     * Installs what nodes need for their tunnels, and returns which WireGuard they will use.
     *
     * @throws LabException that names what is missing
     */
    public String provideWireGuard(Consumer<String> say) {
        DebianPackages.ensureInstalled(Map.of("wg", "wireguard-tools"), say);
        if (kernelHasWireGuard()) {
            return "WireGuard of the kernel";
        }
        String program = System.getenv().getOrDefault(USERSPACE_VARIABLE, "");
        if (program.isBlank()) {
            program = "wireguard-go";
            DebianPackages.ensureInstalled(Map.of(program, program), say);
        } else if (!Shell.isInstalled(program)) {
            throw new LabException("'" + program + "', which " + USERSPACE_VARIABLE + " names, is not installed");
        }
        if (!Files.exists(Path.of("/dev/net/tun"))) {
            throw new LabException("this kernel has no WireGuard, and /dev/net/tun is missing: load the module tun"
                    + " (in a container: --device /dev/net/tun)");
        }
        return program + ", since this kernel has no WireGuard";
    }

    public boolean kernelHasWireGuard() {
        return wire.run("sh", "-c", "ip link add probe type wireguard && ip link del probe")
                .ok();
    }

    @Override
    public String id() {
        return id.toString();
    }

    /** Returns the machine that connects the hosts: all that they send to each other passes there. */
    public LabHost wire() {
        return wire;
    }

    @Override
    public LabHost add(String name, Role role, int number) {
        return add(name, address(SUBNET, role, number).toString());
    }

    /** @param address an IPv4 address; with {@link Layout#BRIDGE} all are of one /16 */
    public LabHost add(String name, String address) {
        return addBehind(wire, name, address);
    }

    /** Adds a host that is reached through another one alone, which routes; a NAT is put there by {@link Nat}. */
    public LabHost addBehind(LabHost router, String name, String address) {
        LabHost host = connect(router, name, Address.parse(address));
        // The kernel may take a second to notice the carrier, and until then drops what is sent.
        Await.until(
                "the line of " + host + " carries",
                () -> host.sh("ip link show eth0").contains("state UP"));
        return host;
    }

    private synchronized LabHost connect(LabHost router, String name, Address address) {
        requireOpen();
        LabHost host = new LabHost(this, name, address);
        Port port = new Port(router, "v" + ports.size());
        ports.put(host, port);
        // A host does not see the names of namespaces, since they are in /run.
        Shell.runChecked(
                "sh",
                "-c",
                "ip -n $0 link add $1 up type veth peer name eth0 netns $2",
                router.namespace(),
                port.name(),
                host.namespace());
        host.sh("ip link set lo up; ip link set eth0 up");
        addAddress(host, address);
        return host;
    }

    /** Removes the default route of a host behind a router, so that it answers its router alone. */
    public void answerRouterAlone(LabHost host) {
        host.sh("ip route del default; ip route add $1 dev eth0", gateway(port(host), true));
    }

    private synchronized Port port(LabHost host) {
        return Objects.requireNonNull(ports.get(host), "a host of another network");
    }

    /** Returns the address of a router for the hosts behind it; its own way out has another one. */
    private String gateway(Port port, boolean v4) {
        return (v4 ? "169.254.%d.1" : "fd00:169:254:%d::1").formatted(port.router() == wire ? 1 : 2);
    }

    /** Gives a host one more address; of IPv6 only with {@link Layout#ROUTED}, behind one router at most. */
    public void addAddress(LabHost host, Address address) {
        Port port = port(host);
        if (layout == Layout.BRIDGE) {
            wire.sh("ip link set $1 master bridge", port.name());
            host.sh("ip addr add $1/16 dev eth0", address);
            return;
        }
        host.sh("ip addr add $1 dev eth0", address);
        route(host, address);
        if (port.router() != wire && !address.isV4()) {
            route(port.router(), address);
            // From outside the address seems to be on the line (RFC 4389), so the router has to answer for it.
            port.router().sh("sysctl -w net.ipv6.conf.eth0.proxy_ndp=1 net.ipv6.neigh.eth0.proxy_delay=0");
            port.router().sh("ip neigh add proxy $1 dev eth0", address);
        }
    }

    /** Leads packets for an address to a host, and the host's own to its router. */
    private void route(LabHost host, Address address) {
        Port port = port(host);
        String gateway = gateway(port, address.isV4());
        String script =
                "echo 1 >/proc/sys/net/$1/conf/all/forwarding; ip addr replace $2 dev $3; ip route replace $4 dev $3";
        port.router().sh(script, address.isV4() ? "ipv4" : "ipv6", gateway, port.name(), address);
        host.sh("ip route replace default via $1 dev eth0 onlink", gateway);
    }

    /** Gives a host another address, as DHCP does: the old one is gone at once, and nobody is told. */
    public void move(LabHost host, Address next) {
        if (layout == Layout.BRIDGE) {
            // The old one goes first, since Linux removes all addresses of a network with the first one.
            host.sh("ip addr del $1/16 dev eth0", host.address());
            addAddress(host, next);
        } else {
            addAddress(host, next);
            host.sh("ip addr del $1/32 dev eth0", host.address());
            port(host).router().sh("ip route del $1", host.address());
        }
        host.setAddress(next);
    }

    @Override
    protected void removeMachines() {
        Namespaces.remove(namespaces(id));
        LabRegister.remove(id);
    }

    @Override
    public List<String> leakedResources() {
        return Shell.args(namespaces(id), super.leakedResources());
    }
}
