package io.wgfabric.agent.backend;

import static org.awaitility.Awaitility.await;

import io.wgfabric.agent.system.ProcessRunner;
import io.wgfabric.agent.wireguard.DesiredPeer;
import io.wgfabric.agent.wireguard.DesiredWireGuardState;
import io.wgfabric.agent.wireguard.HandshakeRateLimiter;
import io.wgfabric.agent.wireguard.InterfaceKeyAndPort;
import io.wgfabric.agent.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.wireguard.ObservedPeerState;
import io.wgfabric.agent.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.wireguard.PrivateKey;
import io.wgfabric.agent.wireguard.Reconciler;
import io.wgfabric.agent.wireguard.WireGuardBackend;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/**
 * Measures how fast a full mesh connects, and at what cost, when all agents start simultaneously. Uses real WireGuard
 * in network namespaces, each linked to one router. Usage: {@code java … MeshColdStartBenchmark NODES [unpaced]}.
 */
final class MeshColdStartBenchmark implements AutoCloseable {
    private static final Duration PASS_INTERVAL = Duration.ofMillis(60);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Path SOCKET_DIRECTORY = Path.of("/var/run/wireguard");
    private static final Prefix POOL = Prefix.parse("100.64.0.0/16");

    private final ProcessRunner host = new ProcessRunner(List.of());
    private final String tag = "k" + Integer.toHexString(0x1000 + new SecureRandom().nextInt(0xf000));
    private final List<Node> nodes = new ArrayList<>();
    private final boolean paced;

    /** The result of a benchmark run. The connection times of node pairs and the CPU time are in seconds. */
    record Result(
            int pairs, int connected, double median, double p99, double max, double cpuSeconds, long handshakeBytes) {
        @Override
        public String toString() {
            return String.format(
                    Locale.ROOT,
                    "%d of %d pairs connected: median %.2f s, p99 %.2f s, max %.2f s;"
                            + " WireGuard CPU time %.1f s, handshake traffic %d kB",
                    connected,
                    pairs,
                    median,
                    p99,
                    max,
                    cpuSeconds,
                    handshakeBytes / 1000);
        }
    }

    /** A benchmark node with a minimal reconcile loop. The loop never rereads the network interface's settings. */
    private final class Node {
        final int number;
        final String namespace;
        final String name;
        final InterfaceKeyAndPort key = new InterfaceKeyAndPort(PrivateKey.generate(new SecureRandom()), 51820);
        final Address overlay;
        final HandshakeRateLimiter pacer;
        final Map<PublicKey, Long> connectMillis = new ConcurrentHashMap<>();
        final WireGuardBackend backend;
        ObservedInterfaceState link = ObservedInterfaceState.absent();

        Node(int number) {
            this.number = number;
            this.namespace = tag + "-" + number;
            this.name = tag + "-" + number + "-0";
            this.pacer = new HandshakeRateLimiter(id());
            this.overlay = Address.parse("100.64." + number / 200 + "." + (1 + number % 200));
            this.backend = WireGuardBackendFactory.open(
                    name, Set.of(key.privateKey().publicKey()), List.of("ip", "netns", "exec", namespace));
        }

        String id() {
            return String.format(Locale.ROOT, "n%03d", number);
        }

        Address underlay() {
            return MeshColdStartBenchmark.underlay(number);
        }

        DesiredWireGuardState desired(List<Node> others) {
            List<DesiredPeer> peers = new ArrayList<>();
            for (Node other : others) {
                if (other != this) {
                    boolean initiator = number > other.number;
                    peers.add(new DesiredPeer(
                            other.id(),
                            Set.of(other.overlay.toPrefix()),
                            other.key.privateKey().publicKey(),
                            null,
                            ObservedWireGuardState.MAIN,
                            initiator,
                            initiator ? new Endpoint(other.underlay(), 51820) : null,
                            null,
                            initiator ? 25 : 0));
                }
            }
            return new DesiredWireGuardState(
                    List.of(overlay), List.of(POOL), DesiredWireGuardState.DEFAULT_MTU, key, null, peers);
        }

        void bringUp() {
            backend.apply(Reconciler.reconcile(desired(List.of()), backend.read(), Instant.now())
                    .changes());
            link = backend.read().main();
        }

        WireGuardState readState() {
            return UapiCodec.parse(
                    new UapiSocket(SOCKET_DIRECTORY.resolve(name + ".sock"), ProcessRunner.TIMEOUT).get(),
                    secret -> PrivateKey.of(secret).publicKey());
        }

        void reconcile(DesiredWireGuardState desired, Instant start) {
            WireGuardState wireGuard = readState();
            Instant now = Instant.now();
            wireGuard.peers().forEach((peer, state) -> {
                Instant handshake = state.lastHandshake();
                if (handshake != null) {
                    connectMillis.putIfAbsent(
                            peer, Duration.between(start, handshake).toMillis());
                }
            });
            ObservedWireGuardState actual = new ObservedWireGuardState(
                    new ObservedInterfaceState(
                            true,
                            true,
                            link.mtu(),
                            wireGuard.publicKey(),
                            wireGuard.listenPort(),
                            link.addresses(),
                            wireGuard.peers(),
                            link.routes()),
                    ObservedInterfaceState.absent());
            DesiredWireGuardState target = paced ? pacer.pace(desired, actual, now) : desired;
            backend.apply(Reconciler.reconcile(target, actual, now).changes());
            backend.apply(pacer.retry(target, actual, backend::read, now));
        }
    }

    private static Address underlay(int number) {
        return Address.parse("10.98." + number / 200 + "." + (1 + number % 200));
    }

    private MeshColdStartBenchmark(int count, boolean paced) throws Exception {
        this.paced = paced;
        StringBuilder router = new StringBuilder();
        check(host.run("ip", "netns", "add", tag));
        check(host.run("ip", "netns", "exec", tag, "sysctl", "-q", "-w", "net.ipv4.ip_forward=1"));
        for (int number = 0; number < count; number++) {
            check(host.run("ip", "netns", "add", tag + "-" + number));
            String port = "v" + number;
            router.append("link add " + port + " type veth peer name eth0 netns " + tag + "-" + number + "\n");
            router.append("link set " + port + " up\n");
            router.append("addr add 169.254.1.1/32 dev " + port + "\n");
            router.append("route add " + underlay(number) + "/32 dev " + port + "\n");
        }
        batch(tag, router.toString());
        for (int number = 0; number < count; number++) {
            batch(
                    tag + "-" + number,
                    "link set lo up\nlink set eth0 up\naddr add " + underlay(number) + "/32 dev eth0\n"
                            + "route add default via 169.254.1.1 dev eth0 onlink\n");
            nodes.add(new Node(number));
        }
        ScheduledExecutorService workers = Executors.newScheduledThreadPool(4);
        List<Future<?>> futures = new ArrayList<>();
        nodes.forEach(node -> futures.add(workers.submit(node::bringUp)));
        for (Future<?> future : futures) {
            future.get();
        }
        workers.shutdown();
    }

    private void batch(String namespace, String lines) {
        check(host.run(List.of("ip", "-n", namespace, "-batch", "-"), lines.getBytes(StandardCharsets.US_ASCII)));
    }

    private static void check(ProcessRunner.Result result) {
        if (!result.isSuccess()) {
            throw new IllegalStateException(result.errorMessage());
        }
    }

    /**
     * Starts all agents simultaneously with the full configuration. Waits until every node is connected to all others.
     */
    private Result start() throws Exception {
        double before = cpuSeconds();
        ScheduledExecutorService workers = Executors.newScheduledThreadPool(8);
        Instant start = Instant.now();
        List<ScheduledFuture<?>> loops = new ArrayList<>();
        for (Node node : nodes) {
            DesiredWireGuardState desired = node.desired(nodes);
            loops.add(workers.scheduleWithFixedDelay(
                    () -> node.reconcile(desired, start), 0, PASS_INTERVAL.toMillis(), TimeUnit.MILLISECONDS));
        }
        int pairs = nodes.size() * (nodes.size() - 1);
        // Do not fail on timeout; pairs that have not connected are part of the result.
        await().pollInterval(Duration.ofMillis(50))
                .atMost(TIMEOUT.plusSeconds(5))
                .until(() -> {
                    for (ScheduledFuture<?> loop : loops) {
                        if (loop.isDone()) {
                            loop.get();
                        }
                    }
                    return connectedPairs() >= pairs
                            || Duration.between(start, Instant.now()).compareTo(TIMEOUT) >= 0;
                });
        workers.shutdown();
        double cpuSeconds = cpuSeconds() - before;
        long bytes = nodes.stream()
                .flatMap(node -> node.readState().peers().values().stream())
                .mapToLong(ObservedPeerState::sentBytes)
                .sum();
        long[] times = nodes.stream()
                .flatMap(node -> node.connectMillis.values().stream())
                .mapToLong(time -> time)
                .sorted()
                .toArray();
        double median = percentile(times, 0.5);
        double p99 = percentile(times, 0.99);
        return new Result(pairs, times.length, median, p99, percentile(times, 1.0), cpuSeconds, bytes);
    }

    private int connectedPairs() {
        return nodes.stream().mapToInt(node -> node.connectMillis.size()).sum();
    }

    private static double percentile(long[] sorted, double quantile) {
        return sorted.length == 0 ? Double.NaN : sorted[(int) Math.ceil(quantile * (sorted.length - 1))] / 1000.0;
    }

    private List<ProcessHandle> processes() {
        return ProcessHandle.allProcesses()
                .filter(handle -> handle.info().commandLine().orElse("").contains("wireguard-go " + tag))
                .toList();
    }

    private double cpuSeconds() {
        double sum = 0;
        for (ProcessHandle process : processes()) {
            try {
                String stat = Files.readString(Path.of("/proc", Long.toString(process.pid()), "stat"));
                String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
                sum += (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) / 100.0;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return sum;
    }

    @Override
    public void close() {
        processes().forEach(ProcessHandle::destroyForcibly);
        nodes.forEach(node -> host.run("ip", "netns", "del", node.namespace));
        host.run("ip", "netns", "del", tag);
        for (Node node : nodes) {
            try {
                Files.deleteIfExists(SOCKET_DIRECTORY.resolve(node.name + ".sock"));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    static Result run(int count, boolean paced) throws Exception {
        try (MeshColdStartBenchmark benchmark = new MeshColdStartBenchmark(count, paced)) {
            return benchmark.start();
        }
    }

    public static void main(String[] args) throws Exception {
        boolean paced = !Arrays.asList(args).contains("unpaced");
        System.out.println(run(Integer.parseInt(args[0]), paced));
        System.exit(0);
    }
}
