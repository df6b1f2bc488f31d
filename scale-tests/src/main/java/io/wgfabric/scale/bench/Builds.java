package io.wgfabric.scale.bench;

import io.wgfabric.api.Address;
import io.wgfabric.api.Role;
import io.wgfabric.scale.report.Table;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.cluster.JoinToken;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.Durations;
import io.wgfabric.simulation.machine.Shell;
import io.wgfabric.simulation.machine.TestFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Measures what people feel first, of this build and of another one in turns: commands, starts, a crowd of newcomers,
 * TCP through the tunnels, and rest. Each build has clusters of its own, started by its own launcher. Needs root,
 * iperf3 and etcd.
 */
public final class Builds {
    private static final String THIS = "this build";
    private static final String OTHER = "the other one";
    private static final int CROWD = Run.number("peers", 30);
    private static final int RESTING = CROWD / 3;
    private static final int RESTS = Run.number("samples", 5);
    private static final int COMMANDS = 4;

    /** The time that a launcher has for its first use, at which it builds. */
    private static final Duration FIRST_USE = Duration.ofMinutes(10);

    /** Prints the seconds of a processor that a command takes some times over, in user and in kernel mode. */
    private static final String TIMED = "TIMEFORMAT='%U %S'; { time for _ in $(seq " + COMMANDS
            + "); do \"$@\" >/dev/null 2>&1 || exit; done; } 2>&1";

    private final Map<String, String> launchers = new LinkedHashMap<>();

    /** The figures by work and by build, one for each round. */
    private final Map<String, Map<String, List<Double>>> figures = new LinkedHashMap<>();

    record Result(String machine, Map<String, Map<String, List<Double>>> figures) {}

    /** The least that a Java process costs. */
    public static final class Hello {
        private Hello() {}

        @SuppressWarnings("SystemOut")
        public static void main(String[] arguments) {
            System.out.println("hello");
        }
    }

    private Builds() {
        launchers.put(THIS, Following.launcher());
        String other = System.getProperty("bench.other");
        if (other != null) {
            launchers.put(OTHER, other);
        }
        for (String launcher : launchers.values()) {
            Shell.Result built = Shell.run(FIRST_USE, Map.of(), List.of(launcher, "--version"));
            if (!built.ok()) {
                throw new IllegalArgumentException(launcher + " does not run: " + built.reason());
            }
        }
    }

    /**
     * {@code -Dbench.other=} names the launcher of the other build, {@code -Dbench.rounds=0} measures rest alone, and
     * {@code -Dbench.age=} the seconds for which managers have run before their rest is measured. {@code
     * -Dbench.peers=} and {@code -Dbench.samples=} set the size of the large cluster and the number of idle samples.
     */
    public static void main(String[] arguments) throws IOException {
        try (Run run = Run.begin("builds")) {
            new Builds().measure(run, Run.number("rounds", 5));
        }
    }

    private FabricCluster start(String build, int peers) {
        return FabricCluster.of(3, peers)
                .withEngine(FabricCluster.Engine.NETNS)
                .withLauncher(Path.of(launchers.getOrDefault(build, "")))
                .start();
    }

    private void note(String work, String build, double figure) {
        Run.say("%s, %s: %.2f", work, build, figure);
        figures.computeIfAbsent(work, each -> new LinkedHashMap<>())
                .computeIfAbsent(build, each -> new ArrayList<>())
                .add(figure);
    }

    private void measure(Run run, int rounds) throws IOException {
        for (int round = 0; round < rounds; round++) {
            for (String build : launchers.keySet()) {
                run.load();
                try (FabricCluster fabric = start(build, 0)) {
                    commands(build, fabric.manager());
                    tunnels(build, fabric, starts(build, fabric), starts(build, fabric));
                    crowd(build, fabric);
                }
            }
        }
        rest(run);
        show(run);
    }

    /** Measures rest in clusters of its own, which nothing has disturbed since they were started. */
    private void rest(Run run) throws IOException {
        Map<String, FabricCluster> resting = new LinkedHashMap<>();
        Map<String, FabricCluster> crowds = new LinkedHashMap<>();
        try (Members etcd = Members.etcd(run, Members.onLoopback())) {
            launchers.keySet().forEach(build -> resting.put(build, start(build, RESTING)));
            long began = System.nanoTime();
            launchers.keySet().forEach(build -> crowds.put(build, start(build, CROWD)));
            long age = Run.number("age", 300);
            Await.sleep(Duration.ofSeconds(
                    Math.max(Math.min(45, age), age - Durations.since(began).toSeconds())));
            for (int round = 0; round < RESTS; round++) {
                run.load();
                rest(resting, crowds, etcd);
            }
        } finally {
            Stream.concat(resting.values().stream(), crowds.values().stream()).forEach(FabricCluster::close);
        }
    }

    private void commands(String build, FabricNode manager) {
        String fabric = launchers.getOrDefault(build, "");
        Path java = Path.of(System.getProperty("java.home"), "bin", "java");
        Path classes = Path.of(
                Hello.class.getProtectionDomain().getCodeSource().getLocation().getPath());
        note(
                "a Java that says hello, ms of a processor",
                build,
                cost(manager, java, "-cp", classes, Hello.class.getName()));
        manager.runCli("status");
        double before = millis(manager);
        note("status on a manager, ms of a processor", build, cost(manager, fabric, "status"));
        note("and of that manager's", build, (millis(manager) - before) / COMMANDS);
        Path file = manager.local().dataDirectory().resolve("operator.json");
        note("status with an operator's file", build, cost(manager, fabric, "status", "--context", file));
        note("--version", build, cost(manager, fabric, "--version"));
        note("--help", build, cost(manager, fabric, "--help"));
    }

    private static double cost(FabricNode at, Object... command) {
        List<String> timed = Shell.args("env", "FABRIC_BUILD=never", "bash", "-c", TIMED, "bash", Shell.args(command));
        String seconds = at.runChecked(timed.toArray(String[]::new)).out().strip();
        return Stream.of(seconds.split(" ", -1))
                        .mapToDouble(Double::parseDouble)
                        .sum()
                * 1000
                / COMMANDS;
    }

    private FabricNode starts(String build, FabricCluster fabric) {
        Address target = fabric.manager().v4();
        JoinToken token = fabric.peerToken();
        FabricNode peer = fabric.createNode(Role.PEER);
        Duration join =
                Durations.measure(() -> peer.launch(token)).plus(peer.machine().awaitPing(target));
        note("peer join to the first answered ping, ms", build, join.toNanos() / 1e6);
        peer.host().powerOff();
        Duration again = Durations.measure(peer::relaunch).plus(peer.machine().awaitPing(target));
        note("peer run, interface gone, ms", build, again.toNanos() / 1e6);
        return peer;
    }

    private void tunnels(String build, FabricCluster fabric, FabricNode one, FabricNode other) {
        one.machine().awaitPing(other.v4());
        Process server =
                other.host().spawn(Map.of(), fabric.logDirectory().resolve("iperf3.log"), List.of("iperf3", "-s"));
        try {
            Await.until("iperf3 listens", () -> other.run("ss", "-Hltn").out().contains(":5201"));
            note("TCP, direct, Mbit/s", build, Throughput.flow(one.host(), other.v4(), 2) / 1e6);
            other.processUsage().stream()
                    .filter(process -> process.name().startsWith("wireguard"))
                    .forEach(process -> note("wireguard-go after it, MiB", build, process.residentKib() / 1024.0));
            fabric.runCliJson("mesh", "set", "--topology", "hub");
            Await.until("both are spokes", () -> !one.isDirect(other) && !other.isDirect(one));
            one.machine().awaitPing(other.v4());
            note("TCP, through a hub, Mbit/s", build, Throughput.flow(one.host(), other.v4(), 2) / 1e6);
        } finally {
            server.destroyForcibly();
        }
        for (FabricNode peer : List.of(one, other)) {
            peer.runCli("peer", "leave");
            peer.machine().awaitExit();
        }
        fabric.runCliJson("mesh", "set", "--topology", "mesh");
    }

    private void crowd(String build, FabricCluster fabric) {
        JoinToken token = fabric.peerToken();
        List<FabricNode> peers =
                Stream.generate(() -> fabric.createNode(Role.PEER)).limit(CROWD).toList();
        double before = sum(fabric.managers());
        long began = System.nanoTime();
        peers.forEach(peer -> peer.launch(token));
        Address target = fabric.manager().v4();
        peers.forEach(peer -> peer.machine().awaitPing(target));
        note(
                CROWD + " agents at once until all are in, s",
                build,
                Durations.since(began).toNanos() / 1e9);
        note("managers' processor for each of them, ms", build, (sum(fabric.managers()) - before) / CROWD);
    }

    /** Measures all that rest in the same seconds. */
    private void rest(Map<String, FabricCluster> resting, Map<String, FabricCluster> crowds, Members etcd) {
        record Group(String work, String build, List<FabricNode> nodes, double before) {
            Group(String work, String build, List<FabricNode> nodes) {
                this(work, build, nodes, sum(nodes));
            }
        }
        List<Group> groups = new ArrayList<>();
        List<FabricNode> members =
                IntStream.range(0, Members.COUNT).mapToObj(etcd::node).toList();
        long began = System.nanoTime();
        crowds.forEach((build, fabric) -> groups.add(new Group(
                "an agent at rest among " + CROWD + ", % of a processor",
                build,
                fabric.peers().stream().filter(FabricNode::isRunning).toList())));
        resting.forEach((build, fabric) ->
                groups.add(new Group("a manager at rest among " + RESTING + ", %", build, fabric.managers())));
        groups.add(new Group("an etcd member at rest, %", THIS, members));
        Await.sleep(Duration.ofSeconds(15));
        double millis = Durations.since(began).toNanos() / 1e6;
        for (Group group : groups) {
            note(
                    group.work(),
                    group.build(),
                    100 * (sum(group.nodes()) - group.before()) / group.nodes().size() / millis);
        }
    }

    private static double sum(List<FabricNode> nodes) {
        return nodes.stream().mapToDouble(Builds::millis).sum();
    }

    /** Returns the processor time of a node's program and of those that it has run, from fields 14 to 17 of proc(5). */
    private static double millis(FabricNode node) {
        String stat =
                TestFiles.read(Path.of("/proc", Long.toString(node.machine().pid()), "stat"), 0);
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return IntStream.range(11, 15)
                        .mapToLong(field -> Long.parseLong(fields[field]))
                        .sum()
                * 10.0;
    }

    private void show(Run run) throws IOException {
        Table table = new Table("work, medians", THIS, OTHER, "ratio");
        figures.forEach((work, builds) -> {
            double ours = Run.median(builds.getOrDefault(THIS, List.of()));
            double theirs = Run.median(builds.getOrDefault(OTHER, List.of()));
            table.row(work, text(ours), text(theirs), text(ours / theirs));
        });
        run.show(table);
        Run.say("%s", run.machine());
        run.write(new Result(run.machine(), figures));
    }

    private static String text(double figure) {
        return Double.isNaN(figure) ? "-" : String.format(Locale.ROOT, figure < 100 ? "%.2f" : "%,.0f", figure);
    }
}
