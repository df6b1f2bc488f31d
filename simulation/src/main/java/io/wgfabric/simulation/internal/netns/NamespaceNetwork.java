package io.wgfabric.simulation.internal.netns;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.DebianPackageInstaller;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.machine.TestNetwork;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A test network in which each host is a Linux network namespace. The bridge or router also has its own namespace, so
 * no address, route or interface is added to the real host. Namespaces left behind by a killed process are removed on
 * the next run.
 *
 * <pre>{@code
 * try (NamespaceNetwork network = NamespaceNetwork.open(NamespaceNetwork.Topology.BRIDGE)) {
 *     NamespaceTestHost host = network.add("one", "10.77.0.1");
 *     boolean reachable = host.reaches(network.add("two", "10.77.0.2").address());
 * }
 * }</pre>
 *
 * <p>Requires root. {@link #unavailableReason} reports missing prerequisites.
 */
public final class NamespaceNetwork extends TestNetwork {
    private static final Prefix SUBNET = Prefix.parse("10.77.0.0/16");

    /** The programs that every test network needs apart from WireGuard, each with its Debian package. */
    public static final Map<String, String> PACKAGES =
            Map.of("ip", "iproute2", "nft", "nftables", "fping", "fping", "mount", "mount", "setsid", "util-linux");

    /** The environment variable that names a replacement for {@code wireguard-go}. */
    public static final String USERSPACE_VARIABLE = "WG_QUICK_USERSPACE_IMPLEMENTATION";

    /** The maximum number of hosts on a bridge. A larger full mesh overflows the kernel's shared neighbor table. */
    private static final int MAX_BRIDGE_HOSTS = 30;

    public enum Topology {
        /** All hosts share one broadcast domain. */
        BRIDGE,
        /** Each host has its own link to a router, which scales to many hosts. */
        ROUTED;

        public static Topology forHosts(int count) {
            return count <= MAX_BRIDGE_HOSTS ? BRIDGE : ROUTED;
        }
    }

    /** The router's end of a host's veth pair. */
    private record RouterPort(NamespaceTestHost router, String name) {}

    private final TestNetworkNamePrefix id = TestNetworkNamePrefix.next();
    private final Topology topology;
    private final NamespaceTestHost backbone;
    private final Map<NamespaceTestHost, RouterPort> ports = new HashMap<>();
    private int wires;

    private NamespaceNetwork(Topology topology, Path logDirectory) {
        super(logDirectory);
        this.topology = topology;
        TestNetworkRegistry.add(id, directory());
        closeOnShutdown();
        backbone = new NamespaceTestHost(this, "net", Address.parse("169.254.1.1"));
        backbone.sh("ip link set lo up");
        if (topology == Topology.BRIDGE) {
            backbone.sh("ip link add bridge up type bridge");
        }
    }

    /** Returns the reason why network namespaces cannot be used on this host, or empty if they can. */
    public static Optional<String> unavailableReason() {
        if (!System.getProperty("os.name", "").startsWith("Linux")) {
            return Optional.of("network namespaces require Linux");
        }
        for (String program : PACKAGES.keySet()) {
            if (!ExternalCommandRunner.isInstalled(program)) {
                return Optional.of("'" + program + "' is not installed");
            }
        }
        TestNetworkNamePrefix probe = TestNetworkNamePrefix.next();
        ExternalCommandRunner.Result result = ExternalCommandRunner.run("ip", "netns", "add", probe.namespace("net"));
        ExternalCommandRunner.run("ip", "netns", "del", probe.namespace("net"));
        return result.ok() ? Optional.empty() : Optional.of("cannot create network namespaces: " + result.reason());
    }

    public static NamespaceNetwork open(Topology topology) {
        return open(topology, DEFAULT_LOG_DIRECTORY, line -> {});
    }

    /**
     * Creates a test network from Linux network namespaces. On Debian, first installs any missing programs. Throws
     * unless run as root.
     */
    public static NamespaceNetwork open(Topology topology, Path logDirectory, Consumer<String> progress) {
        if (!ExternalCommandRunner.run("id", "-u").out().strip().equals("0")) {
            throw new TestClusterException(
                    "creating network namespaces and WireGuard interfaces requires root; use sudo");
        }
        DebianPackageInstaller.ensureInstalled(PACKAGES, progress);
        unavailableReason().ifPresent(reason -> {
            throw new TestClusterException("cannot run a test cluster on this host: " + reason);
        });
        if (removeAbandoned() > 0) {
            progress.accept("Removed resources left behind by an earlier test cluster that was killed");
        }
        return new NamespaceNetwork(topology, logDirectory);
    }

    /** Removes the test networks that killed processes left behind. Returns how many were removed. */
    static int removeAbandoned() {
        List<TestNetworkRegistry.AbandonedNetwork> abandoned = TestNetworkRegistry.abandoned();
        for (TestNetworkRegistry.AbandonedNetwork lab : abandoned) {
            NetworkNamespaceManager.remove(namespaces(lab.id()));
            TestFileUtils.deleteRecursively(lab.directory());
            TestNetworkRegistry.remove(lab.id());
        }
        return abandoned.size();
    }

    private static List<String> namespaces(TestNetworkNamePrefix id) {
        return NetworkNamespaceManager.list().stream()
                .filter(name -> TestNetworkNamePrefix.ofNamespace(name).equals(Optional.of(id)))
                .toList();
    }

    /** Installs the WireGuard tools if necessary. Returns a message naming the implementation that nodes will use. */
    public String ensureWireGuard(Consumer<String> progress) {
        DebianPackageInstaller.ensureInstalled(Map.of("wg", "wireguard-tools"), progress);
        if (kernelHasWireGuard()) {
            return "Using kernel WireGuard";
        }
        String program = System.getenv().getOrDefault(USERSPACE_VARIABLE, "");
        if (program.isBlank()) {
            program = "wireguard-go";
            DebianPackageInstaller.ensureInstalled(Map.of(program, program), progress);
        } else if (!ExternalCommandRunner.isInstalled(program)) {
            throw new TestClusterException("'" + program + "' (set in " + USERSPACE_VARIABLE + ") is not installed");
        }
        if (!Files.exists(Path.of("/dev/net/tun"))) {
            throw new TestClusterException("neither kernel WireGuard nor /dev/net/tun is available; load the tun module"
                    + " (in a container, pass --device /dev/net/tun)");
        }
        return "Using " + program + " because kernel WireGuard is not available";
    }

    public boolean kernelHasWireGuard() {
        return backbone.run("sh", "-c", "ip link add probe type wireguard && ip link del probe")
                .ok();
    }

    @Override
    public String id() {
        return id.toString();
    }

    /** Returns the bridge or router host through which all traffic between the hosts passes. */
    public NamespaceTestHost backbone() {
        return backbone;
    }

    @Override
    public NamespaceTestHost add(String name, NodeRole role, int number) {
        return add(name, address(SUBNET, role, number).toString());
    }

    /** Adds a host with an IPv4 address. With {@link Topology#BRIDGE}, all hosts must be in the same /16. */
    public NamespaceTestHost add(String name, String address) {
        return addBehind(backbone, name, address);
    }

    /** Adds a host that is reachable only through the given router. {@link NatRouter} can enable NAT on the router. */
    public NamespaceTestHost addBehind(NamespaceTestHost router, String name, String address) {
        NamespaceTestHost host = connect(router, name, Address.parse(address));
        // The kernel can take a second to detect the carrier and drops packets until then.
        Await.until(
                "the link of " + host + " to come up",
                () -> host.sh("ip link show eth0").contains("state UP"));
        return host;
    }

    private synchronized NamespaceTestHost connect(NamespaceTestHost router, String name, Address address) {
        requireOpen();
        NamespaceTestHost host = new NamespaceTestHost(this, name, address);
        RouterPort port = new RouterPort(router, "v" + ports.size());
        ports.put(host, port);
        addVeth(router, port.name(), host, "eth0");
        host.sh("ip link set lo up");
        addAddress(host, address);
        return host;
    }

    /**
     * Connects the network namespace of this process to the test network, as 10.77.0.1. Call it only in a private
     * namespace, because it adds an interface and routes.
     */
    public void connectCurrentNamespace() {
        String script = """
                ip link add eth0 up type veth peer name local netns $0
                ip -n $0 link set local up
                """ + (topology == Topology.BRIDGE ? """
                ip -n $0 link set local master bridge
                ip addr add $1/16 dev eth0
                """ : """
                ip -n $0 addr add $2 dev local
                ip -n $0 route add $1 dev local
                ip addr add $1 dev eth0
                ip route add default via $2 dev eth0 onlink
                """);
        ExternalCommandRunner.runChecked(
                "sh",
                "-ec",
                script,
                backbone.namespace(),
                SUBNET.at(1).toString(),
                backbone.address().toString());
        Await.until(
                "the link to the test network to come up",
                () -> backbone.sh("ip link show local").contains("state UP"));
    }

    /** Removes a host's default route. The host can then reply only to its router. */
    public void restrictToRouter(NamespaceTestHost host) {
        host.sh("ip route del default; ip route add $1 dev eth0", gateway(port(host), true));
    }

    /** Limits the rate at which a host receives. Excess packets queue for up to 100 ms, as before a slow line. */
    public void limitDownlink(NamespaceTestHost host, int megabitsPerSecond) {
        RouterPort port = port(host);
        String script = "tc qdisc replace dev $1 root tbf rate $2mbit burst 64kb latency 100ms";
        port.router().sh(script, port.name(), megabitsPerSecond);
    }

    /** Makes a host merge the packets that arrive together, as a network card's driver does (GRO). Requires ethtool. */
    public void enableReceiveOffload(NamespaceTestHost host) {
        RouterPort port = port(host);
        // A veth pair merges packets only if the sending end does not offload segmentation.
        port.router().sh("ethtool -K $1 tso off", port.name());
        host.sh("ethtool -K eth0 gro on; echo 200000 >/sys/class/net/eth0/gro_flush_timeout");
    }

    /** Puts a one-way delay on a host's uplink. Requires {@link Topology#ROUTED} and ethtool, and must precede any IPv6 address. */
    public DelayLine addDelay(NamespaceTestHost host, Duration delay) {
        RouterPort port = port(host);
        NamespaceTestHost wire = newWire();
        ExternalCommandRunner.runChecked(
                "sh",
                "-ec",
                "ip -n $0 link set $1 netns $2; ip -n $2 link set $1 up",
                port.router().namespace(),
                port.name(),
                wire.namespace());
        disableOffload(host, "eth0");
        attach(wire, "router", port.router(), port.name());
        addRoutes(host, host.address());
        DelayLine line = new DelayLine(wire, port.name(), "router").setDelay(delay, Duration.ZERO);
        host.sh("ip neigh flush dev eth0");
        Await.until("the delay line of " + host, () -> host.reaches(Address.parse(gateway(port, true))));
        return line;
    }

    /** Connects two hosts by a further link with a one-way delay. They get the first two addresses of the subnet. Requires ethtool. */
    public DelayLine addLink(NamespaceTestHost first, NamespaceTestHost second, Prefix subnet, Duration delay) {
        NamespaceTestHost wire = newWire();
        attach(wire, "first", first, wire.name());
        attach(wire, "second", second, wire.name());
        DelayLine line = new DelayLine(wire, "first", "second").setDelay(delay, Duration.ZERO);
        first.sh("ip addr add $1/$2 dev $3", subnet.at(1), subnet.length(), wire.name());
        second.sh("ip addr add $1/$2 dev $3", subnet.at(2), subnet.length(), wire.name());
        return line;
    }

    private synchronized NamespaceTestHost newWire() {
        requireOpen();
        return new NamespaceTestHost(this, "wire" + wires++, backbone.address());
    }

    private static void attach(
            NamespaceTestHost wire, String wireInterface, NamespaceTestHost host, String hostInterface) {
        addVeth(wire, wireInterface, host, hostInterface);
        disableOffload(host, hostInterface);
    }

    /** A veth pair otherwise carries whole batches of packets, without checksums. */
    private static void disableOffload(NamespaceTestHost host, String name) {
        host.sh("ethtool -K $1 tx off tso off tx-udp-segmentation off", name);
    }

    /** Runs outside the hosts, because their private /run hides the namespace names. */
    private static void addVeth(
            NamespaceTestHost first, String firstName, NamespaceTestHost second, String secondName) {
        String script = "ip -n $0 link add $1 up type veth peer name $3 netns $2; ip -n $2 link set $3 up";
        ExternalCommandRunner.runChecked(
                "sh", "-ec", script, first.namespace(), firstName, second.namespace(), secondName);
    }

    private synchronized RouterPort port(NamespaceTestHost host) {
        return Objects.requireNonNull(ports.get(host), "host belongs to a different network");
    }

    /** Returns the default gateway for the hosts behind a router. Nested routers use different addresses. */
    private String gateway(RouterPort port, boolean v4) {
        return (v4 ? "169.254.%d.1" : "fd00:169:254:%d::1").formatted(port.router() == backbone ? 1 : 2);
    }

    /** Adds an address to a host. IPv6 requires {@link Topology#ROUTED} and at most one intermediate router. */
    public void addAddress(NamespaceTestHost host, Address address) {
        RouterPort port = port(host);
        if (topology == Topology.BRIDGE) {
            backbone.sh("ip link set $1 master bridge", port.name());
            host.sh("ip addr add $1/16 dev eth0", address);
            return;
        }
        host.sh("ip addr add $1 dev eth0", address);
        addRoutes(host, address);
        if (port.router() != backbone && !address.isV4()) {
            addRoutes(port.router(), address);
            // The address appears to be on-link from outside, so the router must proxy NDP for it (RFC 4389).
            port.router().sh("sysctl -w net.ipv6.conf.eth0.proxy_ndp=1 net.ipv6.neigh.eth0.proxy_delay=0");
            port.router().sh("ip neigh add proxy $1 dev eth0", address);
        }
    }

    /**
     * Sets up routing between a host and its router. The router gets a route to the address, and the host gets a
     * default route.
     */
    private void addRoutes(NamespaceTestHost host, Address address) {
        RouterPort port = port(host);
        String gateway = gateway(port, address.isV4());
        String script =
                "echo 1 >/proc/sys/net/$1/conf/all/forwarding; ip addr replace $2 dev $3; ip route replace $4 dev $3";
        port.router().sh(script, address.isV4() ? "ipv4" : "ipv6", gateway, port.name(), address);
        host.sh("ip route replace default via $1 dev eth0 onlink", gateway);
    }

    /** Replaces a host's address abruptly and without notification, like a DHCP lease change. */
    public void changeAddress(NamespaceTestHost host, Address newAddress) {
        if (topology == Topology.BRIDGE) {
            // Remove the old address first, because Linux deletes secondary addresses together with the primary one.
            host.sh("ip addr del $1/16 dev eth0", host.address());
            addAddress(host, newAddress);
        } else {
            addAddress(host, newAddress);
            host.sh("ip addr del $1/32 dev eth0", host.address());
            port(host).router().sh("ip route del $1", host.address());
        }
        host.setAddress(newAddress);
    }

    /** Gives each of two hosts on a bridge the address of the other, and announces that to their neighbors. */
    public void swapAddresses(NamespaceTestHost first, NamespaceTestHost second) {
        Address firstAddress = first.address();
        changeAddress(first, second.address());
        changeAddress(second, firstAddress);
        for (NamespaceTestHost host : List.of(first, second)) {
            host.sh("echo 1 >/proc/sys/net/ipv4/conf/eth0/arp_notify");
            host.disconnect();
            host.reconnect();
        }
    }

    @Override
    protected void removeMachines() {
        NetworkNamespaceManager.remove(namespaces(id));
        TestNetworkRegistry.remove(id);
    }

    @Override
    public List<String> leakedResources() {
        return ExternalCommandRunner.args(namespaces(id), super.leakedResources());
    }
}
