package io.wgfabric.scale.bench;

import io.wgfabric.api.net.Address;
import io.wgfabric.scale.bench.member.BenchmarkCertificateAuthority;
import io.wgfabric.scale.bench.member.BenchmarkMemberConfig;
import io.wgfabric.scale.bench.member.BenchmarkRpcClient;
import io.wgfabric.scale.bench.member.BenchmarkRpcServer;
import io.wgfabric.scale.bench.member.EtcdClient;
import io.wgfabric.scale.bench.member.RaftBenchmarkNodeMain;
import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.DebianPackageInstaller;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A cluster of the system being benchmarked: the replicated log, stock jgroups-raft or etcd. Members use mutual TLS. */
final class BenchmarkCluster implements AutoCloseable {
    static final int DEFAULT_SIZE = 3;

    private static final int PEER_PORT = 7800;
    private static final int CLIENT_PORT = 7900;
    private static final String ETCD = "etcd";

    final ClusterDriver cluster;
    private final Map<String, EtcdClient> etcdClients = new HashMap<>();
    private final boolean etcd;

    private interface CommandFactory {
        List<String> command(int index, Path dataDirectory, List<Address> addresses, BenchmarkCertificateAuthority ca);
    }

    private BenchmarkCluster(
            BenchmarkRun run, ClusterDriver.Builder builder, boolean etcd, CommandFactory commandFactory)
            throws IOException {
        this.etcd = etcd;
        BenchmarkCertificateAuthority ca =
                new BenchmarkCertificateAuthority(TestFileUtils.createTempDirectory(run.workDirectory(), "keys"));
        cluster = builder.withEmbeddedApp("", (self, addresses) -> {
                    int index = addresses.indexOf(self.address());
                    try {
                        ca.issue(BenchmarkMemberConfig.id(index), self.address().toString());
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                    return commandFactory.command(index, self.dataDirectory(), addresses, ca);
                })
                .start();
    }

    /** Returns a builder for three local processes on the loopback interface. */
    static ClusterDriver.Builder loopbackBuilder() {
        return ClusterDriver.of(DEFAULT_SIZE, 0).withEngine(FabricCluster.Engine.PROCESS);
    }

    /**
     * Starts a cluster whose members run {@code mainClass}. Each serves clients with a {@link BenchmarkRpcServer}.
     */
    static BenchmarkCluster start(
            BenchmarkRun run, ClusterDriver.Builder builder, Class<?> mainClass, String... jvmOptions)
            throws IOException {
        BenchmarkCluster members = new BenchmarkCluster(run, builder, false, (index, dataDirectory, addresses, ca) -> {
            List<InetSocketAddress> peers = addresses.stream()
                    .map(address -> BenchmarkMemberConfig.parseAddress(address + ":" + PEER_PORT))
                    .toList();
            InetSocketAddress clientAddress =
                    BenchmarkMemberConfig.parseAddress(addresses.get(index) + ":" + CLIENT_PORT);
            return JavaCommandLineBuilder.forMainClass(
                    ExternalCommandRunner.args(
                            "-Xms512m", "-Xmx512m", "-Djava.net.preferIPv4Stack=true", List.of(jvmOptions)),
                    mainClass,
                    new BenchmarkMemberConfig(peers, index, clientAddress, dataDirectory, ca.directory())
                            .toArguments());
        });
        if (mainClass == RaftBenchmarkNodeMain.class) {
            for (int i = 1; i < members.clientAddresses().size(); i++) {
                members.administer(0, "add " + BenchmarkMemberConfig.id(i));
            }
        }
        return members;
    }

    /** Starts an etcd cluster with default settings and plaintext client connections. */
    static BenchmarkCluster startEtcd(BenchmarkRun run, ClusterDriver.Builder builder) throws IOException {
        DebianPackageInstaller.ensureInstalled(Map.of(ETCD, "etcd-server"), line -> BenchmarkRun.print("%s", line));
        return new BenchmarkCluster(run, builder, true, (index, dataDirectory, addresses, ca) -> {
            String name = BenchmarkMemberConfig.id(index);
            String clientUrl = "http://" + addresses.get(index) + ":" + CLIENT_PORT;
            IntFunction<String> peerUrl = i -> "https://" + addresses.get(i) + ":" + PEER_PORT;
            String initialCluster = IntStream.range(0, addresses.size())
                    .mapToObj(i -> BenchmarkMemberConfig.id(i) + "=" + peerUrl.apply(i))
                    .collect(Collectors.joining(","));
            return List.of(
                    ETCD,
                    "--name=" + name,
                    "--data-dir=" + dataDirectory,
                    "--logger=zap",
                    "--log-level=warn",
                    "--listen-client-urls=" + clientUrl,
                    "--advertise-client-urls=" + clientUrl,
                    "--listen-peer-urls=" + peerUrl.apply(index),
                    "--initial-advertise-peer-urls=" + peerUrl.apply(index),
                    "--initial-cluster=" + initialCluster,
                    "--peer-client-cert-auth",
                    "--peer-trusted-ca-file=" + ca.caFile(),
                    "--peer-cert-file=" + ca.certificateFile(name),
                    "--peer-key-file=" + ca.keyFile(name));
        });
    }

    static String etcdVersion() {
        return ExternalCommandRunner.run(ETCD, "--version")
                .out()
                .lines()
                .findFirst()
                .orElse(ETCD);
    }

    /**
     * Runs a command of {@link BenchmarkRpcServer.LogBackend#administer} on a member. It uses a helper process, because
     * members are reachable only from their own network.
     */
    void administer(int member, String command) {
        String address = clientAddresses().get(member);
        node(member)
                .machine()
                .sh("\"$@\"", JavaCommandLineBuilder.forMainClass(BenchmarkCluster.class, address, command));
    }

    /** The helper process of {@link #administer}. The arguments are the member's client address and the command. */
    public static void main(String[] arguments) throws IOException {
        Await.until("the member to serve clients", () -> !status(arguments[0]).isEmpty());
        try (var client = new BenchmarkRpcClient(BenchmarkMemberConfig.parseAddress(arguments[0]))) {
            client.call(BenchmarkRpcServer.ADMINISTER, arguments[1], Await.DEFAULT_TIMEOUT);
        }
    }

    /** Returns a member's status line, or an empty string if it does not respond. */
    private static String status(String clientAddress) {
        try (BenchmarkRpcClient client = new BenchmarkRpcClient(BenchmarkMemberConfig.parseAddress(clientAddress))) {
            return client.call(BenchmarkRpcServer.STATUS, "", Duration.ofSeconds(2));
        } catch (IOException e) {
            return "";
        }
    }

    private EtcdClient etcdClient(String clientAddress) {
        return etcdClients.computeIfAbsent("http://" + clientAddress, EtcdClient::new);
    }

    boolean isEtcd() {
        return etcd;
    }

    NodeDriver node(int index) {
        return cluster.managers().get(index);
    }

    List<String> clientAddresses() {
        return cluster.managers().stream()
                .map(node -> node.address() + ":" + CLIENT_PORT)
                .toList();
    }

    /** Waits for a leader and returns its client address. Works only for clusters of local processes. */
    String leaderAddress() {
        Await.until(
                "all etcd members to know the leader",
                () -> !etcd || clientAddresses().stream().map(this::etcdClient).allMatch(EtcdClient::hasLeader));
        return Await.value(
                "a leader to be elected",
                () -> clientAddresses().stream()
                        .filter(clientAddress -> etcd
                                ? etcdClient(clientAddress).isLeader()
                                : status(clientAddress).startsWith("leader"))
                        .findFirst());
    }

    @Override
    public void close() {
        cluster.close();
        etcdClients.values().forEach(EtcdClient::close);
    }
}
