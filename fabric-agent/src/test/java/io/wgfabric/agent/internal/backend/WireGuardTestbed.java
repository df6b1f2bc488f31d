package io.wgfabric.agent.internal.backend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.agent.internal.wireguard.DesiredPeer;
import io.wgfabric.agent.internal.wireguard.DesiredWireGuardState;
import io.wgfabric.agent.internal.wireguard.InterfaceKeyAndPort;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.internal.wireguard.ReconcilePlan;
import io.wgfabric.agent.internal.wireguard.Reconciler;
import io.wgfabric.agent.internal.wireguard.RouteConfig;
import io.wgfabric.agent.internal.wireguard.WireGuardBackend;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.PresharedKey;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * A test network of WireGuard nodes, each in its own network namespace, connected by one bridge. Interface names are
 * unique because all namespaces share the UAPI socket directory. Everything is removed on {@link #close} or JVM
 * shutdown.
 */
public final class WireGuardTestbed implements AutoCloseable {
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final Path SOCKET_DIRECTORY = Path.of("/var/run/wireguard");
    private static final List<Prefix> POOLS = List.of(Prefix.parse("100.64.0.0/16"), Prefix.parse("fd77:1::/48"));

    private static final int BRIDGE_HOST_NUMBER = 254;

    /** The timeout for waits in tests. It lets WireGuard renegotiate an unresponsive session (15 s) and retry once. */
    private static final Duration TIMEOUT = Duration.ofSeconds(45);

    private final ProcessRunner host = new ProcessRunner(List.of());
    private final String tag = "w" + Integer.toHexString(0x1000 + RANDOM.nextInt(0xf000));
    private final String bridge = tag + "-sw";
    private final List<Node> nodes = new ArrayList<>();
    private final Set<Node> removed = new HashSet<>();
    private final Thread shutdownHook = new Thread(this::removeAll);
    private final Map<String, Integer> pairSlots = new HashMap<>();
    private final boolean v6Only;

    private WireGuardTestbed(boolean v6Only) {
        this.v6Only = v6Only;
    }

    /** Creates a testbed; fails if this host lacks the prerequisites. */
    public static WireGuardTestbed open() {
        return open(false);
    }

    static WireGuardTestbed openIpv6() {
        return open(true);
    }

    private static WireGuardTestbed open(boolean v6Only) {
        for (String program : List.of("ip", "wg", "wireguard-go", "ping", "sh", "setpriv")) {
            assertTrue(ProcessRunner.locate(program) != null, "'" + program + "' is not installed");
        }
        assertTrue(Files.exists(Path.of("/dev/net/tun")), "/dev/net/tun is missing");
        WireGuardTestbed testbed = new WireGuardTestbed(v6Only);
        ProcessRunner.Result result = testbed.host.run("ip", "netns", "add", testbed.bridge);
        assertTrue(result.isSuccess(), "cannot create network namespace: " + result.errorMessage());
        Runtime.getRuntime().addShutdownHook(testbed.shutdownHook);
        testbed.run(testbed.bridge, "ip", "link", "add", "br0", "type", "bridge");
        testbed.addAddress(testbed.bridge, BRIDGE_HOST_NUMBER, "br0");
        testbed.run(testbed.bridge, "ip", "link", "set", "br0", "up");
        return testbed;
    }

    /** Adds a node that is not configured yet. Its backend is opened on first use. */
    public Node add(String id) {
        int number = nodes.size() + 1;
        Node node = new Node(id, number, tag + "-" + id);
        String port = "v" + number;
        check(host.run("ip", "netns", "add", node.namespace));
        // A namespace inherits the host's reverse path filter, and a backend can change only that of its own process.
        run(node.namespace, "sh", "-c", "for each in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 0 >$each; done");
        run(bridge, "ip", "link", "add", port, "type", "veth", "peer", "name", "eth0", "netns", node.namespace);
        run(bridge, "ip", "link", "set", port, "master", "br0", "up");
        run(node.namespace, "ip", "link", "set", "lo", "up");
        addAddress(node.namespace, number, "eth0");
        run(node.namespace, "ip", "link", "set", "eth0", "up");
        // The kernel may take a second to detect the new carrier and drops packets until then.
        Awaitility.await().until(() -> node.countLostPings(1, underlay(BRIDGE_HOST_NUMBER)) == 0);
        nodes.add(node);
        return node;
    }

    private Address underlay(int number) {
        return Address.parse((v6Only ? "fd99::" : "10.99.0.") + number);
    }

    private void addAddress(String namespace, int number, String device) {
        String address = underlay(number) + (v6Only ? "/64" : "/24");
        List<String> command = new ArrayList<>(List.of("ip", "addr", "add", address, "dev", device));
        if (v6Only) {
            command.add("nodad");
        }
        run(namespace, command.toArray(String[]::new));
    }

    /** Removes a node from the other nodes' desired state. Its namespace remains until the testbed is closed. */
    void remove(Node node) {
        removed.add(node);
    }

    /**
     * Adds a second node to an existing node's network namespace. Both use the same listen port. The new node is not a
     * peer of any node.
     */
    Node addInSameNamespace(Node existing, String id) {
        Node node = new Node(id, 200, existing.namespace);
        removed.add(node);
        return node;
    }

    private ProcessRunner.Result run(String namespace, String... command) {
        List<String> argv = new ArrayList<>(List.of("ip", "netns", "exec", namespace));
        argv.addAll(List.of(command));
        return check(host.run(argv, new byte[0]));
    }

    private static ProcessRunner.Result check(ProcessRunner.Result result) {
        assertTrue(result.isSuccess(), result::errorMessage);
        return result;
    }

    /** Returns the policy routing configuration of a node that routes only the cluster's address pools. */
    static RouteConfig routeConfig(DesiredWireGuardState desired) {
        InterfaceKeyAndPort spare = desired.spare();
        int main = desired.main().listenPort();
        Set<Integer> ports = spare == null ? Set.of(main) : Set.of(main, spare.listenPort());
        return new RouteConfig(
                desired.addresses(), desired.pools(), List.of(), Set.of(), ports, Set.of(), Set.of(), false);
    }

    void setPairSlot(Node first, Node second, int slot) {
        pairSlots.put(pairKey(first, second), slot);
    }

    private static String pairKey(Node first, Node second) {
        return first.id.compareTo(second.id) < 0 ? first.id + second.id : second.id + first.id;
    }

    /** Reconciles all nodes repeatedly until none has changes left. Handshake responders go first. */
    public void converge() {
        Awaitility.await()
                .atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(20))
                .until(() -> {
                    boolean converged = true;
                    for (int i = nodes.size() - 1; i >= 0; i--) {
                        converged &= nodes.get(i).reconcile().isConverged();
                    }
                    return converged;
                });
    }

    /**
     * Applies the desired configuration on all nodes. Asserts that no changes remain, although handshakes may be
     * pending.
     */
    void applyAll() {
        nodes.forEach(Node::reconcile);
        nodes.forEach(node -> assertEquals(List.of(), node.reconcile().changes()));
    }

    /** Creates a non-WireGuard interface with the node's interface name. */
    void occupyInterfaceName(Node node) {
        run(node.namespace, "ip", "tuntap", "add", "dev", node.interfaceName, "mode", "tun");
    }

    /** Returns a name for an unrelated network interface. No node owns it, but the testbed cleans it up. */
    String foreignName() {
        return tag + "vpn";
    }

    @Override
    public void close() {
        removeAll();
        Runtime.getRuntime().removeShutdownHook(shutdownHook);
    }

    private void removeAll() {
        for (Node node : nodes) {
            node.processes("").forEach(ProcessHandle::destroyForcibly);
            host.run("ip", "netns", "del", node.namespace);
        }
        host.run("ip", "netns", "del", bridge);
        try (Stream<Path> sockets =
                Files.isDirectory(SOCKET_DIRECTORY) ? Files.list(SOCKET_DIRECTORY) : Stream.empty()) {
            for (Path socket : sockets.toList()) {
                if (socket.getFileName().toString().startsWith(tag)) {
                    Files.deleteIfExists(socket);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A testbed node, with the keys, addresses and subnets that it publishes to its peers. */
    public final class Node {
        final String id;
        final String namespace;
        public final String interfaceName;
        public final Address v4;
        public final Address v6;
        public final Address underlay;
        public final Set<PublicKey> ownKeys = new HashSet<>();
        public InterfaceKeyAndPort main;

        @Nullable InterfaceKeyAndPort spare;

        /** The PSK that this node uses with all peers. Null simulates a PSK that has not arrived yet. */
        @Nullable PresharedKey psk = PresharedKey.NONE;

        /** The subnets that this node advertises to all other nodes. */
        public List<Prefix> subnets = List.of();

        private @Nullable WireGuardBackend backend;
        private boolean ipv6Disabled;

        Node(String id, int number, String namespace) {
            this.id = id;
            this.namespace = namespace;
            this.interfaceName = tag + id + "0";
            this.v4 = Address.parse("100.64.0." + number);
            this.v6 = Address.parse("fd77:1::" + number);
            this.underlay = WireGuardTestbed.this.underlay(number);
            this.main = newKey(51820);
        }

        public InterfaceKeyAndPort newKey(int port) {
            PrivateKey key = PrivateKey.generate(RANDOM);
            ownKeys.add(key.publicKey());
            return new InterfaceKeyAndPort(key, port);
        }

        public List<String> prefix() {
            return List.of("ip", "netns", "exec", namespace);
        }

        public WireGuardBackend backend() {
            if (backend == null) {
                backend = WireGuardBackendFactory.open(interfaceName, ownKeys, prefix());
            }
            return backend;
        }

        public void useBackend(WireGuardBackend replacement) {
            backend = replacement;
        }

        public ReconcilePlan reconcile() {
            return reconcile(Instant.now());
        }

        /** Reconciles the node as if all idle WireGuard sessions had expired. */
        void reconcileAfterSessionExpiry() {
            reconcile(Instant.now().plus(ObservedPeerState.SESSION_LIFETIME).plusSeconds(1));
        }

        private ReconcilePlan reconcile(Instant now) {
            ReconcilePlan plan = Reconciler.reconcile(desired(), backend().read(), now);
            backend().apply(plan.changes());
            backend().applyRouting(routeConfig());
            return plan;
        }

        private RouteConfig routeConfig() {
            RouteConfig base = WireGuardTestbed.routeConfig(desired());
            return new RouteConfig(
                    base.addresses(),
                    POOLS,
                    remoteSubnets(),
                    Set.of(),
                    base.wireGuardPorts(),
                    Set.of(),
                    Set.of(),
                    false);
        }

        private List<Prefix> remoteSubnets() {
            return nodes.stream()
                    .filter(other -> other != this && !removed.contains(other))
                    .flatMap(other -> other.subnets.stream())
                    .toList();
        }

        DesiredWireGuardState desired() {
            List<DesiredPeer> peers = new ArrayList<>();
            for (Node other : nodes) {
                if (other != this && !removed.contains(other)) {
                    peers.add(peer(other));
                }
            }
            List<Prefix> routed = new ArrayList<>(POOLS);
            routed.addAll(remoteSubnets());
            DesiredWireGuardState network = new DesiredWireGuardState(
                    List.of(v4, v6), routed, DesiredWireGuardState.DEFAULT_MTU, main, spare, peers);
            return ipv6Disabled ? network.withoutIpv6() : network;
        }

        /** Disables IPv6 on all current and future interfaces, as hardening guides recommend. */
        void disableIpv6() {
            for (String scope : List.of("all", "default")) {
                run("sh", "-c", "echo 1 > /proc/sys/net/ipv6/conf/" + scope + "/disable_ipv6");
            }
            ipv6Disabled = true;
        }

        private DesiredPeer peer(Node other) {
            InterfaceKeyAndPort remoteSpare = other.spare;
            Set<Prefix> allowed = new TreeSet<>(other.subnets);
            allowed.add(other.v4.toPrefix());
            allowed.add(other.v6.toPrefix());
            // No agent arbitrates handshakes here, so only one end of a pair may start them.
            boolean initiates = id.compareTo(other.id) < 0;
            return new DesiredPeer(
                    other.id,
                    allowed,
                    other.main.privateKey().publicKey(),
                    remoteSpare == null ? null : remoteSpare.privateKey().publicKey(),
                    pairSlots.getOrDefault(pairKey(this, other), ObservedWireGuardState.MAIN),
                    initiates ? new Endpoint(other.underlay, other.main.listenPort()) : null,
                    remoteSpare == null || !initiates ? null : new Endpoint(other.underlay, remoteSpare.listenPort()),
                    initiates ? 25 : 0,
                    psk,
                    psk,
                    false,
                    0,
                    0);
        }

        /** Returns the processes in this namespace whose command line contains the given text. */
        public List<ProcessHandle> processes(String substring) {
            return host.run("ip", "netns", "pids", namespace)
                    .text()
                    .lines()
                    .map(line -> ProcessHandle.of(Long.parseLong(line.strip())))
                    .flatMap(handle -> handle.stream())
                    .filter(handle -> handle.info().commandLine().orElse("").contains(substring))
                    .toList();
        }

        /** Runs a command in this namespace, asserts that it succeeds, and returns its output. */
        public String run(String... command) {
            return WireGuardTestbed.this.run(namespace, command).text();
        }

        public void awaitPing(Address target) {
            Awaitility.await().atMost(TIMEOUT).until(() -> countLostPings(1, target) == 0);
        }

        /** Starts sending 100 pings per second until the returned stream is stopped. */
        public PingStream startPing(Address target) {
            try {
                Path log = Files.createTempFile(namespace, ".ping");
                List<String> command = new ArrayList<>(prefix());
                command.addAll(List.of("ping", "-n", "-i", "0.01", target.toString()));
                Process process = new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
                return new PingStream(process, log);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** Sends {@code count} pings at 100 per second and returns how many get no reply within a second. */
        public int countLostPings(int count, Address target) {
            List<String> command = new ArrayList<>(prefix());
            command.addAll(List.of(
                    "ping", "-n", "-q", "-i", "0.01", "-W", "1", "-c", Integer.toString(count), target.toString()));
            String output = host.run(command.toArray(String[]::new)).text();
            return count - PingStream.parseCount(PingStream.RECEIVED, output);
        }
    }

    public record PingStream(Process process, Path log) {
        private static final Pattern SEQUENCE = Pattern.compile("bytes from .* icmp_seq=(\\d+)");
        private static final Pattern SENT = Pattern.compile("(\\d+) packets transmitted");
        private static final Pattern RECEIVED = Pattern.compile("(\\d+) received");

        /** Stops pinging and returns the statistics. The last request may be in flight and does not count as lost. */
        public PingStats stop() {
            try {
                new ProcessBuilder("sh", "-c", "kill -INT " + process.pid())
                        .start()
                        .waitFor();
                process.waitFor();
                String text = Files.readString(log);
                Files.delete(log);
                Set<Integer> replied = new TreeSet<>();
                SEQUENCE.matcher(text).results().forEach(match -> replied.add(Integer.parseInt(match.group(1))));
                int sent = parseCount(SENT, text);
                int last = replied.stream().reduce(0, Math::max);
                return new PingStats(sent, last - replied.size() + Math.max(0, sent - last - 1));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException(e);
            }
        }

        private static int parseCount(Pattern pattern, String text) {
            Matcher matcher = pattern.matcher(text);
            assertTrue(matcher.find(), text);
            return Integer.parseInt(matcher.group(1));
        }
    }

    public record PingStats(int sent, int lost) {}
}
