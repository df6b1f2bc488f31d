package io.wgfabric.scale.bench;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.Command;
import io.wgfabric.api.Command.SetHub;
import io.wgfabric.api.Command.SetMeshPolicy;
import io.wgfabric.api.MeshSettings;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Role;
import io.wgfabric.api.Topology;
import io.wgfabric.core.EmbeddedFabric;
import io.wgfabric.core.state.InternalCommand.OfferRoutes;
import io.wgfabric.core.wire.CreateTokenRequest;
import io.wgfabric.jgroups.JGroupsLog;
import io.wgfabric.scale.agents.JoinedNode;
import io.wgfabric.scale.report.Table;
import io.wgfabric.simulation.CdsTraining;
import io.wgfabric.simulation.cluster.JvmCommands;
import io.wgfabric.simulation.machine.Shell;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Measures what many nodes cost a manager that nobody watches: heap for each, a snapshot of them and how long it keeps
 * a command waiting, and a start from it. Through the library, on a log of one member with a real disk.
 */
public final class Footprint {
    private static final List<Prefix> POOLS = List.of(Prefix.parse("100.64.0.0/10"), Prefix.parse("fd77:1::/48"));
    private static final Bytes SEALING_KEY = Bytes.of(new byte[32]);
    private static final Actor ACTOR = Actor.application("bench");
    private static final int FIRST_PORT = 51_820;
    private static final int IN_FLIGHT = 64;
    private static final Duration CALM = Duration.ofSeconds(3);

    /**
     * @param snapshotMillis a figure for each round, as in the lists after it; commands are waited for one after the
     *     other
     */
    record Result(
            String machine,
            int members,
            double heapKibPerMember,
            long snapshotBytes,
            List<Double> snapshotMillis,
            List<Double> worstCommandMillis,
            List<Double> worstCommandMillisBefore,
            List<Double> startMillis) {}

    private final Path folder;
    private int requests;

    private Footprint(Path folder) {
        this.folder = folder;
    }

    /**
     * {@code -Dbench.members=} says how many nodes there are, {@code -Dbench.rounds=} how many snapshots and starts.
     */
    public static void main(String[] arguments) throws Exception {
        if (arguments.length > 0) {
            start(Path.of(arguments[0]), Integer.parseInt(arguments[1]));
            return;
        }
        try (Run run = Run.begin("footprint")) {
            new Footprint(run.folder().resolve("data")).measure(run, Run.number("members", 10_000));
        }
    }

    private static JGroupsLog open(Path folder) throws IOException {
        InetSocketAddress own = new InetSocketAddress(InetAddress.getLoopbackAddress(), CdsTraining.freePort());
        return JGroupsLog.builder()
                .cluster("bench-footprint")
                .self("a")
                .bind(own)
                .directory(folder)
                .members(() -> List.of(own))
                .plaintext()
                .bootstrap()
                .build();
    }

    /** Runs in the process that is started again, and prints a line when it has all nodes. */
    @SuppressWarnings("SystemOut") // the parent process reads it
    private static void start(Path folder, int members) throws IOException {
        try (JGroupsLog log = open(folder);
                EmbeddedFabric fabric = EmbeddedFabric.open(log, POOLS, SEALING_KEY, InstantSource.system())) {
            if (fabric.fabric().view().nodes().size() < members) {
                throw new IllegalStateException("nodes are missing after a start");
            }
            System.out.println("serves");
        }
    }

    private void measure(Run run, int members) throws Exception {
        int rounds = Run.number("rounds", 3);
        List<Double> snapshots = new ArrayList<>();
        List<Double> worst = new ArrayList<>();
        List<Double> before = new ArrayList<>();
        long perMember;
        long bytes;
        try (JGroupsLog log = open(folder);
                EmbeddedFabric fabric = EmbeddedFabric.open(log, POOLS, SEALING_KEY, InstantSource.system())) {
            JoinRequests joins = new JoinRequests(token(fabric));
            makeHub(fabric, joins);
            join(fabric, joins, members / 10);
            long few = usedHeap();
            join(fabric, joins, members - members / 10);
            perMember = (usedHeap() - few) / (members - members / 10);
            for (int round = 0; round < rounds; round++) {
                run.load();
                before.add(worstCommand(fabric, delay(CALM)));
                long began = System.nanoTime();
                CompletableFuture<?> written = log.snapshot().toCompletableFuture();
                CompletableFuture<Long> took = written.thenApply(done -> System.nanoTime() - began);
                worst.add(worstCommand(fabric, written));
                snapshots.add(took.join() / 1e6);
            }
            bytes = log.snapshotBytes();
        }
        List<String> options = new ArrayList<>(List.of("-XX:+UseSerialGC", "-Xmx256m"));
        JvmCommands.ensureCdsArchive();
        List<Double> starts = new ArrayList<>();
        for (int round = 0; round < rounds; round++) {
            starts.add(restart(run, members, options));
        }
        Result result = new Result(run.machine(), members, perMember / 1024.0, bytes, snapshots, worst, before, starts);
        Table table = new Table("of " + members + " nodes", "median", "worst");
        table.row("heap for each, KiB", text(result.heapKibPerMember()), "");
        table.row("size of a snapshot, MiB", text(bytes / 1048576.0), "");
        row(table, "a snapshot is on the disk, ms", snapshots);
        row(table, "longest wait for a command meanwhile, ms", worst);
        row(table, "longest wait for a command in " + CALM.toSeconds() + " s before, ms", before);
        row(table, "process start until it has all nodes, ms", starts);
        run.show(table);
        Run.say("%s", run.machine());
        run.write(result);
    }

    private static void row(Table table, String name, List<Double> all) {
        table.row(name, text(Run.median(all)), text(Run.worst(all)));
    }

    private static String text(double figure) {
        return String.format(Locale.ROOT, "%,.1f", figure);
    }

    private static String token(EmbeddedFabric fabric) {
        return fabric.tokens()
                .issue(ACTOR, new RequestId("bench-token"), CreateTokenRequest.of(Role.PEER, Duration.ofHours(6), 0))
                .toCompletableFuture()
                .join()
                .text();
    }

    /**
     * Makes the mesh that of a hub: a spoke's configuration does not grow with the spokes, so joins are as quick at the
     * end as at first.
     */
    private void makeHub(EmbeddedFabric fabric, JoinRequests joins) {
        NodeId hub = fabric.admission()
                .join(joins.next(JoinedNode.endpoints(1, FIRST_PORT)), "127.0.0.1")
                .toCompletableFuture()
                .join()
                .node()
                .id();
        submit(fabric, new OfferRoutes(hub, POOLS));
        submit(fabric, new SetHub(hub, true));
        submit(fabric, new SetMeshPolicy(new MeshSettings(Topology.HUB, null)));
    }

    private void submit(EmbeddedFabric fabric, Command command) {
        var unused = fabric.fabric()
                .submit(ACTOR, new RequestId("bench-" + requests++), command)
                .toCompletableFuture()
                .join()
                .orThrow();
    }

    private static void join(EmbeddedFabric fabric, JoinRequests joins, int count) throws InterruptedException {
        Semaphore free = new Semaphore(IN_FLIGHT);
        AtomicReference<Throwable> failure = new AtomicReference<>();
        for (int i = 0; i < count; i++) {
            free.acquire();
            var unused = fabric.admission().join(joins.next(), "127.0.0.1").whenComplete((answer, failed) -> {
                if (failed != null) {
                    failure.compareAndSet(null, failed);
                }
                free.release();
            });
        }
        free.acquire(IN_FLIGHT);
        Throwable failed = failure.get();
        if (failed != null) {
            throw new IllegalStateException("a join failed", failed);
        }
    }

    private static long usedHeap() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    private static CompletableFuture<?> delay(Duration time) {
        return new CompletableFuture<>().completeOnTimeout(null, time.toMillis(), TimeUnit.MILLISECONDS);
    }

    /**
     * Returns the longest time of a command, in milliseconds, while commands follow each other until then; the one
     * under way is included.
     */
    private double worstCommand(EmbeddedFabric fabric, CompletableFuture<?> until) {
        long worst = 0;
        while (!until.isDone()) {
            long began = System.nanoTime();
            submit(fabric, new SetMeshPolicy(new MeshSettings(Topology.HUB, null)));
            worst = Math.max(worst, System.nanoTime() - began);
        }
        return worst / 1e6;
    }

    private double restart(Run run, int members, List<String> options) throws IOException {
        // The archive is of the jars that stand first, and this class may lie in a folder.

        List<String> command = JvmCommands.forMainClass(
                options, Footprint.class, List.of(folder.toString(), Integer.toString(members)));
        long began = System.nanoTime();
        Process child = Shell.startPiped(Map.of(), run.folder().resolve("start.log"), command);
        try (BufferedReader lines =
                new BufferedReader(new InputStreamReader(child.getInputStream(), StandardCharsets.UTF_8))) {
            String line = lines.readLine();
            while (line != null && !line.equals("serves")) {
                line = lines.readLine();
            }
            if (line == null) {
                throw new IllegalStateException(
                        "it did not start; see " + run.folder().resolve("start.log"));
            }
            return (System.nanoTime() - began) / 1e6;
        }
    }
}
