package io.wgfabric.scale.bench;

import io.wgfabric.api.Role;
import io.wgfabric.scale.agents.JoinedNode;
import io.wgfabric.scale.agents.ResourceUsage;
import io.wgfabric.scale.report.Table;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.JvmCommands;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.machine.Shell;
import java.io.IOException;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Measures the processor time that an agent uses for each node that joins, and at rest, by the size of the mesh:
 * {@code fabric peer join} as users start it, three managers, and members that have joined but have no tunnel. All of
 * it in a network of its own, for which it needs root and {@code unshare}.
 */
public final class Following {
    private static final int[] SIZES = {10, 100, 1_000};
    private static final Duration LIMIT = Duration.ofMinutes(5);

    /** The changes of one round. With their pauses they take as long as one comparison of all is from the next. */
    private static final int CHANGES = 10;

    private static final Duration PAUSE = Duration.ofMillis(500);

    /**
     * The time for an agent to settle. It is longer than an agent waits for a session before it asks a hub, and then
     * for that of the hub; neither comes.
     */
    private static final Duration SETTLING = Duration.ofSeconds(25);

    private static final String INTERFACE = "wgf0";
    private static final String WIREGUARD = "wireguard-go";

    /**
     * The agent's own address. Without one it would count as behind a NAT, and would call nodes that have no tunnel.
     */
    private static final String OWN_ADDRESS = "198.19.255.254";

    /** {@code -Dbench.policies=true} measures new access policies that name every peer, in the place of joins. */
    private static final boolean POLICIES = Boolean.getBoolean("bench.policies");

    /** Gives the agent a file of names and a folder for sockets of its own, and then becomes the program. */
    private static final String OWN_FILES =
            "mount -t tmpfs tmpfs /run; cp /etc/hosts /run; mount --bind /run/hosts /etc/hosts; exec \"$@\"";

    private static final int FIRST_PORT = 20_000;
    private static final int TOGETHER = 8;

    private final FabricCluster managers;
    private final String token;
    private int members;
    private int policies;

    /** The cost at one size: milliseconds of a processor for each join, and percent of one at rest. */
    record Cost(int members, double agentMillis, double wireGuardMillis, double agentRest, double residentMib) {}

    record Result(String machine, List<Cost> costs) {}

    private Following(FabricCluster managers) {
        this.managers = managers;
        token = managers.createToken(Role.PEER, 0).text();
    }

    /**
     * {@code -Dbench.rounds=} are measured at each size, each with {@code -Dbench.seconds=} of rest; {@code
     * -Dbench.members=} measures one size alone, and {@code -Dbench.fabric=} the launcher of another build.
     */
    public static void main(String[] arguments) throws Exception {
        if (!Boolean.getBoolean("bench.alone")) {
            System.exit(alone());
        }
        Shell.runChecked("ip", "link", "set", "lo", "up");
        try (Run run = Run.begin("following")) {
            List<String> jvm =
                    List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx256m", "-XX:+ExitOnOutOfMemoryError");
            try (FabricCluster managers = FabricCluster.of(3, 0)
                    .withEngine(FabricCluster.Engine.PROCESS)
                    .withJvmOptions(jvm)
                    .start()) {
                new Following(managers).measure(run);
            }
        }
    }

    /** Runs this program in a network namespace that goes away with it, and returns its exit status. */
    private static int alone() throws IOException, InterruptedException {
        if (!Shell.isInstalled("unshare") || !Shell.isInstalled(WIREGUARD)) {
            throw new LabException("needs 'unshare' and '" + WIREGUARD + "'");
        }
        List<String> options = new ArrayList<>(List.of("-Dbench.alone=true"));
        System.getProperties().stringPropertyNames().stream()
                .filter(name -> name.startsWith("bench."))
                .forEach(name -> options.add("-D" + name + "=" + System.getProperty(name)));
        List<String> command = new ArrayList<>(List.of("unshare", "--net", "--mount", "sh", "-ec", OWN_FILES, "sh"));
        command.addAll(JvmCommands.forMainClass(options, Following.class, List.of()));
        return new ProcessBuilder(command).inheritIO().start().waitFor();
    }

    private void measure(Run run) throws Exception {
        Path data = run.folder().resolve("peer");
        Process agent = Shell.start(
                Map.of(),
                run.folder().resolve("peer.log"),
                List.of(
                        launcher(),
                        "peer",
                        "join",
                        "--token",
                        token,
                        "--name",
                        "follower",
                        "--data",
                        data.toString(),
                        "--interface",
                        INTERFACE,
                        "--advertise",
                        OWN_ADDRESS));
        try {
            Await.until("the agent has its interface", LIMIT, Following::hasInterface);
            List<Cost> costs = new ArrayList<>();
            Table table = new Table(
                    "members",
                    "agent, ms a change",
                    "wireguard-go, ms a change",
                    "agent at rest",
                    "agent resident, MiB");
            int only = Run.number("members", 0);
            for (int size : only == 0 ? SIZES : new int[] {only}) {
                run.load();
                Cost cost = measure(size, agent.toHandle());
                costs.add(cost);
                table.row(
                        Integer.toString(size),
                        text(cost.agentMillis()),
                        text(cost.wireGuardMillis()),
                        text(cost.agentRest()) + " %",
                        text(cost.residentMib()));
            }
            run.show(table);
            Run.say("%s", run.machine());
            run.write(new Result(run.machine(), costs));
        } finally {
            agent.destroyForcibly();
            var unused = Shell.run("ip", "link", "del", "dev", INTERFACE);
        }
    }

    private static boolean hasInterface() {
        try {
            return NetworkInterface.getByName(INTERFACE) != null;
        } catch (SocketException e) {
            return false;
        }
    }

    /** Returns the launcher of this build, or the one that {@code -Dbench.fabric=} names. */
    static String launcher() {
        String other = System.getProperty("bench.fabric");
        if (other != null) {
            return other;
        }
        Path here = Path.of("").toAbsolutePath();
        while (!Files.isExecutable(here.resolve("fabric"))) {
            here = here.getParent();
            if (here == null) {
                throw new LabException("the launcher 'fabric' is in no folder above this one");
            }
        }
        return here.resolve("fabric").toString();
    }

    private static String text(double figure) {
        return String.format(Locale.ROOT, "%,.2f", figure);
    }

    private Cost measure(int size, ProcessHandle agent) throws Exception {
        int rounds = Run.number("rounds", 5);
        int measured = Math.max(1, Math.min(CHANGES, size / rounds));
        grow(POLICIES ? size : size - rounds * measured / 2);
        List<Cost> costs = new ArrayList<>();
        for (int round = 0; round < rounds; round++) {
            costs.add(round(size, measured, agent));
            Run.say("%s", costs.get(round));
        }
        return new Cost(
                size,
                median(costs, Cost::agentMillis),
                median(costs, Cost::wireGuardMillis),
                median(costs, Cost::agentRest),
                median(costs, Cost::residentMib));
    }

    private static double median(List<Cost> costs, Function<Cost, Double> figure) {
        return Run.median(costs.stream().map(figure).toList());
    }

    private Cost round(int size, int measured, ProcessHandle agent) throws Exception {
        ProcessHandle wireGuard = wireGuard();
        rest(SETTLING);
        Duration rest = Duration.ofSeconds(Run.number("seconds", 10));
        ResourceUsage agentBefore = ResourceUsage.of(agent);
        ResourceUsage wireGuardBefore = ResourceUsage.of(wireGuard);
        rest(rest);
        double agentRest = ResourceUsage.of(agent).cpuPercentSince(agentBefore, rest);
        double wireGuardRest = ResourceUsage.of(wireGuard).cpuPercentSince(wireGuardBefore, rest);
        agentBefore = ResourceUsage.of(agent);
        wireGuardBefore = ResourceUsage.of(wireGuard);
        long began = System.nanoTime();
        for (int i = 0; i < measured; i++) {
            if (POLICIES) {
                policies++;
                managers.restClient()
                        .sendWithRetry(
                                "PUT",
                                "/v1/policy",
                                Map.of(
                                        "rules",
                                        List.of(Map.of(
                                                "from",
                                                List.of("role:peer"),
                                                "to",
                                                List.of("*"),
                                                "ports",
                                                List.of("tcp/" + policies)))));
            } else {
                join(members++);
            }
            rest(PAUSE);
        }
        Duration took = Duration.ofNanos(System.nanoTime() - began);
        ResourceUsage agentAfter = ResourceUsage.of(agent);
        double perPercent = took.toNanos() / 1e6 / 100 / measured;
        return new Cost(
                size,
                (agentAfter.cpuPercentSince(agentBefore, took) - agentRest) * perPercent,
                (ResourceUsage.of(wireGuard).cpuPercentSince(wireGuardBefore, took) - wireGuardRest) * perPercent,
                agentRest,
                agentAfter.residentMib());
    }

    /**
     * Lets time pass. It is measured what a time without events costs, or it is a pace; there is nothing to wait for.
     */
    private static void rest(Duration time) throws InterruptedException {
        Thread.sleep(time.toMillis());
    }

    private static ProcessHandle wireGuard() {
        return ProcessHandle.allProcesses()
                .filter(process -> process.info()
                        .commandLine()
                        .map(line -> line.endsWith(INTERFACE) && line.contains(WIREGUARD))
                        .orElse(false))
                .filter(Following::isInThisNetwork)
                .findFirst()
                .orElseThrow(() -> new LabException("no process serves " + INTERFACE));
    }

    /** Returns whether a process is in this network namespace: a run beside this one has an interface of that name too. */
    private static boolean isInThisNetwork(ProcessHandle process) {
        try {
            return Files.isSameFile(
                    Path.of("/proc/self/ns/net"), Path.of("/proc", Long.toString(process.pid()), "ns/net"));
        } catch (IOException e) {
            return false;
        }
    }

    private void grow(int size) throws Exception {
        ExecutorService joining = Executors.newFixedThreadPool(TOGETHER);
        try {
            List<Future<?>> all = new ArrayList<>();
            while (members < size) {
                int number = members++;
                all.add(joining.submit(() -> join(number)));
            }
            for (Future<?> each : all) {
                each.get(LIMIT.toMillis(), TimeUnit.MILLISECONDS);
            }
        } finally {
            joining.shutdownNow();
        }
    }

    private void join(int number) {
        var unused = JoinedNode.join(
                "member-" + number, token, managers.apiAddresses(), JoinedNode.endpoints(number, FIRST_PORT), false);
    }
}
