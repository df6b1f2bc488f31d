package io.wgfabric.scale.agents;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.Address;
import io.wgfabric.api.Role;
import io.wgfabric.manager.server.NativeCrypto;
import io.wgfabric.scale.report.NodeEvent;
import io.wgfabric.scale.report.RunReport;
import io.wgfabric.scale.report.Series;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Three managers, each a process as the launcher makes it, and light agents in this one: they join, hear of changes,
 * rest, and come back to managers that were killed. The figures are in {@code target/agents-COUNT/report.html}, even if
 * it fails.
 *
 * <ul>
 *   <li>{@code -Dfabric.agents=100}: how many agents
 *   <li>{@code -Dfabric.joining=16}: how many join at a time
 *   <li>{@code -Dfabric.changes=30}: how many changes are told
 *   <li>{@code -Dfabric.rest=60}: seconds in which nothing happens
 *   <li>{@code -Dfabric.heap=256m}: the heap of each manager; the launcher gives that
 * </ul>
 */
@Tag("agents")
final class LightAgentsTest {
    private static final int MANAGERS = 3;
    private static final Duration LIMIT = Duration.ofMinutes(20);
    private static final Duration TOLD = Duration.ofMinutes(2);

    private final int count = Integer.getInteger("fabric.agents", 100);
    private final int changes = Integer.getInteger("fabric.changes", 30);
    private final RunReport report = new RunReport(MANAGERS + " managers and " + count + " light agents");

    /** Installs native cryptography, as managers do, so that this process takes less of the machine from them. */
    @BeforeAll
    static void useNativeCrypto() {
        NativeCrypto.install();
    }

    @AfterEach
    void writeReport() throws IOException {
        report.machine();
        System.out.println(report.write(folder()));
    }

    @Test
    void allJoinAndHearOfEverythingAlsoWhenManagersDie() throws Exception {
        List<String> jvm = List.of(
                "-XX:+UseSerialGC", "-Xmx" + System.getProperty("fabric.heap", "256m"), "-XX:+ExitOnOutOfMemoryError");
        try (FabricCluster managers = FabricCluster.of(3, 0)
                        .withEngine(FabricCluster.Engine.PROCESS)
                        .withJvmOptions(jvm)
                        .start();
                Fleet fleet = new Fleet(managers.apiAddresses(), report)) {
            heap(managers, "without agents");
            join(fleet, managers.createToken(Role.PEER, 0).text());
            Spent telling = tellChanges(fleet, managers);
            Spent resting = rest(fleet, managers);
            report.fact(
                    "all managers",
                    "processor time of a change, for each watcher",
                    telling.beyond(resting).toNanos() / 1e3 / changes / count,
                    "µs");
            heap(managers, "with agents");
            storm(
                    fleet,
                    managers,
                    "the leader is killed",
                    List.of(managers.managers().indexOf(managers.leader())));
            storm(fleet, managers, "all managers are killed", List.of(0, 1, 2));
            count(fleet);
        }
    }

    private void join(Fleet fleet, String token) throws InterruptedException {
        Duration took = fleet.join(count, token, Integer.getInteger("fabric.joining", 16), LIMIT);
        report.headline("agents joined", count, "");
        report.headline("joins a second", count / seconds(took), "/s");
        report.headline("until the last had joined", seconds(took), "s");
        Set<Address> addresses = new TreeSet<>();
        fleet.agents()
                .forEach(agent -> addresses.addAll(agent.membership().node().addresses()));
        assertEquals(2L * count, addresses.size());
    }

    /** The processor time that all managers took in some time. */
    private record Spent(Duration cpu, Duration time) {
        static Spent since(List<Usage> before, List<Usage> after, long startNanos) {
            Duration cpu = Duration.ZERO;
            for (int i = 0; i < MANAGERS; i++) {
                cpu = cpu.plus(after.get(i).cpu()).minus(before.get(i).cpu());
            }
            return new Spent(cpu, Duration.ofNanos(System.nanoTime() - startNanos));
        }

        /** Returns the processor time without that which the same time at rest would have taken. */
        Duration beyond(Spent rest) {
            double share = (double) rest.cpu.toNanos() / rest.time.toNanos();
            return cpu.minus(Duration.ofNanos((long) (share * time.toNanos())));
        }
    }

    /** Tells changes through each manager in turn; the next one when all agents have heard of the last. */
    private Spent tellChanges(Fleet fleet, FabricCluster managers) throws IOException {
        List<String> apis = managers.apiAddresses();
        Series acknowledged = report.series("change: acknowledged");
        Series heard = report.series("change: from asking to each agent");
        List<ProcessHandle> processes = processes(managers);
        List<Usage> before = Usage.of(processes);
        long start = System.nanoTime();
        for (int i = 0; i < changes; i++) {
            long asked = fleet.change(List.of(apis.get(i % MANAGERS)), acknowledged);
            assertEquals(0, fleet.awaitAll(heard, asked, TOLD));
        }
        return Spent.since(before, Usage.of(processes), start);
    }

    /** Returns the processes of the managers, and at the end this one, which plays all agents. */
    private static List<ProcessHandle> processes(FabricCluster managers) {
        List<ProcessHandle> processes = new ArrayList<>(Usage.processes(managers));
        processes.add(ProcessHandle.current());
        return processes;
    }

    private void heap(FabricCluster managers, String when) throws IOException {
        for (int i = 0; i < MANAGERS; i++) {
            String name = "m" + (i + 1);
            Path histogram = folder().resolve(name + "-heap-" + when.replace(' ', '-') + ".txt");
            report.fact(
                    name,
                    "live heap " + when,
                    Usage.liveHeapKib(
                                    managers.managers().get(i).local().process().toHandle(), histogram)
                            / 1024.0,
                    "MiB");
        }
    }

    private Path folder() {
        return Path.of("target", "agents-" + count);
    }

    private Spent rest(Fleet fleet, FabricCluster managers) throws IOException, InterruptedException {
        List<ProcessHandle> processes = processes(managers);
        long opened = fleet.counts().opened.sum();
        List<Usage> before = Usage.of(processes);
        Duration rest = Duration.ofSeconds(Integer.getInteger("fabric.rest", 60));
        long start = System.nanoTime();
        // This is the measurement interval for idle CPU usage, so there is no condition to await.
        Thread.sleep(rest.toMillis());
        Duration rested = Duration.ofNanos(System.nanoTime() - start);
        List<Usage> after = Usage.of(processes);
        for (int i = 0; i < processes.size(); i++) {
            String name = i < MANAGERS ? "m" + (i + 1) : "all agents";
            report.fact(name, "CPU at rest, of one processor", after.get(i).percentSince(before.get(i), rested), "%");
            report.fact(name, "resident memory", after.get(i).residentMib(), "MiB");
        }
        assertEquals(opened, fleet.counts().opened.sum(), "streams that broke while nothing happened");
        return Spent.since(before, after, start);
    }

    /** Kills managers, starts them again at once, and changes something that all must hear of. */
    private void storm(Fleet fleet, FabricCluster managers, String what, List<Integer> killed)
            throws InterruptedException {
        long opened = fleet.counts().opened.sum();
        long start = System.nanoTime();
        for (int number : killed) {
            managers.managers().get(number).local().process().destroyForcibly().waitFor();
            report.event(NodeEvent.Kind.KILLED, "m" + (number + 1));
        }
        for (int number : killed) {
            managers.managers().get(number).relaunch();
            report.event(NodeEvent.Kind.RESTARTED, "m" + (number + 1));
        }
        List<String> apis = managers.apiAddresses();
        List<String> living = IntStream.range(0, MANAGERS)
                .filter(number -> killed.size() == MANAGERS || !killed.contains(number))
                .mapToObj(apis::get)
                .toList();
        fleet.change(living, report.series("change: acknowledged after " + what));
        Series series = report.series(what + ": until each agent has heard of a change");
        long deaf = fleet.awaitAll(series, start, TOLD);
        report.headline(
                what + ": all have heard of a change", seconds(Duration.ofNanos(System.nanoTime() - start)), "s");
        report.fact(what, "streams opened", (double) fleet.counts().opened.sum() - opened, "");
        assertEquals(0, deaf, "agents that have not heard of a change");
        managers.managers().forEach(FabricNode::awaitReady);
        managers.awaitConsistentState();
    }

    private void count(Fleet fleet) {
        Counts counts = fleet.counts();
        String group = "all agents";
        report.fact(group, "streams opened", (double) counts.opened.sum(), "");
        report.fact(group, "streams refused", (double) counts.refused.sum(), "");
        report.fact(group, "streams that fell silent", (double) counts.silences.sum(), "");
        report.fact(group, "deltas heard", (double) counts.deltas.sum(), "");
        report.fact(group, "full configurations heard", (double) counts.fulls.sum(), "");
        report.fact(group, "text heard", counts.characters.sum() / 1e6, "MB");
        report.fact(group, "heartbeats taken", (double) counts.beats.sum(), "");
        report.fact(group, "heartbeats lost", (double) counts.lostBeats.sum(), "");
        report.fact(group, "gaps, of those that verify", (double) counts.gaps.sum(), "");
        assertEquals(0, counts.disbelieved.sum(), "lines that were not to be believed");
        assertEquals(0, counts.gone.sum(), "nodes that were told to be no member");
    }

    private static double seconds(Duration time) {
        return time.toNanos() / 1e9;
    }
}
