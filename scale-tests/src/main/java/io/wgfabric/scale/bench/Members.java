package io.wgfabric.scale.bench;

import io.wgfabric.api.Address;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.cluster.JvmCommands;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.DebianPackages;
import io.wgfabric.simulation.machine.Shell;
import io.wgfabric.simulation.machine.TestFiles;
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

/** The members of a log that is measured: ours, that of jgroups-raft, or etcd. They have mutual TLS among them. */
final class Members implements AutoCloseable {
    static final int COUNT = 3;

    private static final int PEER_PORT = 7800;
    private static final int FRONT_PORT = 7900;
    private static final String ETCD = "etcd";

    final FabricCluster cluster;
    private final Map<String, EtcdStore> stores = new HashMap<>();
    private final boolean etcd;

    /** Makes the command of the member with this number. */
    private interface Program {
        List<String> command(int number, Path data, List<Address> all, Authority authority);
    }

    private Members(Run run, FabricCluster.Builder plan, boolean etcd, Program program) throws IOException {
        this.etcd = etcd;
        Authority authority = new Authority(TestFiles.createTempDirectory(run.folder(), "keys"));
        cluster = plan.withEmbeddedApp("", (self, all) -> {
                    int number = all.indexOf(self.address());
                    try {
                        authority.issue(MemberPlan.id(number), self.address().toString());
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                    return program.command(number, self.dataDirectory(), all, authority);
                })
                .start();
    }

    /** Returns the plan of three plain processes. */
    static FabricCluster.Builder onLoopback() {
        return FabricCluster.of(COUNT, 0).withEngine(FabricCluster.Engine.PROCESS);
    }

    /** Starts members with a {@link Front}. */
    static Members of(Run run, FabricCluster.Builder plan, Class<?> main) throws IOException {
        Members members = new Members(run, plan, false, (number, data, all, authority) -> {
            List<InetSocketAddress> peers = all.stream()
                    .map(each -> MemberPlan.address(each + ":" + PEER_PORT))
                    .toList();
            InetSocketAddress front = MemberPlan.address(all.get(number) + ":" + FRONT_PORT);
            return JvmCommands.forMainClass(
                    List.of("-Xms512m", "-Xmx512m", "-Djava.net.preferIPv4Stack=true"),
                    main,
                    new MemberPlan(peers, number, front, data, authority.folder()).arguments());
        });
        if (main != StockMember.class && main != JoinMember.class) {
            members.node(0).machine().sh("\"$@\"", JvmCommands.forMainClass(Members.class, members.fronts()));
        }
        return members;
    }

    /** Starts members of etcd with its standard settings, and plaintext to clients. */
    static Members etcd(Run run, FabricCluster.Builder plan) throws IOException {
        DebianPackages.ensureInstalled(Map.of(ETCD, "etcd-server"), line -> Run.say("%s", line));
        return new Members(run, plan, true, (number, data, all, authority) -> {
            String name = MemberPlan.id(number);
            String url = "http://" + all.get(number) + ":" + FRONT_PORT;
            IntFunction<String> peer = i -> "https://" + all.get(i) + ":" + PEER_PORT;
            String others = IntStream.range(0, all.size())
                    .mapToObj(i -> MemberPlan.id(i) + "=" + peer.apply(i))
                    .collect(Collectors.joining(","));
            return List.of(
                    ETCD,
                    "--name=" + name,
                    "--data-dir=" + data,
                    "--logger=zap",
                    "--log-level=warn",
                    "--listen-client-urls=" + url,
                    "--advertise-client-urls=" + url,
                    "--listen-peer-urls=" + peer.apply(number),
                    "--initial-advertise-peer-urls=" + peer.apply(number),
                    "--initial-cluster=" + others,
                    "--peer-client-cert-auth",
                    "--peer-trusted-ca-file=" + authority.authorityFile(),
                    "--peer-cert-file=" + authority.certificateFile(name),
                    "--peer-key-file=" + authority.keyFile(name));
        });
    }

    static String etcdVersion() {
        return Shell.run(ETCD, "--version").out().lines().findFirst().orElse(ETCD);
    }

    /** Makes all members voters, by the first of these fronts; a program, since only their network reaches them. */
    public static void main(String[] fronts) throws IOException {
        Await.until("the first member leads", () -> leads(fronts[0]));
        try (FrontClient client = new FrontClient(MemberPlan.address(fronts[0]))) {
            for (int i = 1; i < fronts.length; i++) {
                client.ask(Front.ADD_VOTER, MemberPlan.id(i), Await.DEFAULT_TIMEOUT);
            }
        }
    }

    private static boolean leads(String front) {
        try (FrontClient client = new FrontClient(MemberPlan.address(front))) {
            return client.ask(Front.STATUS, "", Duration.ofSeconds(2)).startsWith("leader");
        } catch (IOException e) {
            return false;
        }
    }

    private EtcdStore store(String front) {
        return stores.computeIfAbsent("http://" + front, EtcdStore::new);
    }

    boolean isEtcd() {
        return etcd;
    }

    FabricNode node(int number) {
        return cluster.managers().get(number);
    }

    /** Returns {@code HOST:PORT} of each member for clients. */
    List<String> fronts() {
        return cluster.managers().stream()
                .map(node -> node.address() + ":" + FRONT_PORT)
                .toList();
    }

    /** Returns the front of the leader of plain processes; waits until there is one, whom all members of etcd know. */
    String leader() {
        Await.until(
                "all know a leader",
                () -> !etcd || fronts().stream().map(this::store).allMatch(EtcdStore::knowsLeader));
        return Await.value(
                "a leader",
                () -> fronts().stream()
                        .filter(front -> etcd ? store(front).leads() : leads(front))
                        .findFirst());
    }

    @Override
    public void close() {
        cluster.close();
        stores.values().forEach(EtcdStore::close);
    }
}
