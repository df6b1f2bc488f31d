package io.wgfabric.scale.agents;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.ControlClient;
import io.wgfabric.api.Role;
import io.wgfabric.core.codec.Json;
import io.wgfabric.manager.server.NativeCrypto;
import io.wgfabric.scale.report.RunReport;
import io.wgfabric.scale.report.Series;
import io.wgfabric.simulation.cluster.FabricCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Hostile strangers, a hostile peer and a hostile operator attack for a time, all from the address that the honest
 * agents have too. The figures are in {@code target/siege/report.html}, even if it fails.
 *
 * <ul>
 *   <li>{@code -Dfabric.agents=100}: honest agents, connected all the time
 *   <li>{@code -Dsiege.strangers=1000}: connections that are tried without a credential
 *   <li>{@code -Dsiege.seconds=60}: for how long
 *   <li>{@code -Dfabric.heap=256m}: the heap of each manager; the launcher gives that
 * </ul>
 */
@Tag("siege")
final class SiegeTest {
    private static final Duration JOINED = Duration.ofMinutes(20);
    private static final Duration TOLD = Duration.ofMinutes(2);
    private static final long DECISION_NANOS = Duration.ofSeconds(5).toNanos();
    private static final long PAUSE_NANOS = Duration.ofMillis(150).toNanos();

    private final int agents = Integer.getInteger("fabric.agents", 100);
    private final int strangers = Integer.getInteger("siege.strangers", 1_000);
    private final Duration length = Duration.ofSeconds(Integer.getInteger("siege.seconds", 60));
    private final RunReport report =
            new RunReport(agents + " agents beside " + strangers + " strangers, a hostile peer and a hostile operator");
    private final Set<String> decisions = new HashSet<>();

    @TempDir
    private Path folder;

    @BeforeAll
    static void useNativeCrypto() {
        NativeCrypto.install();
    }

    @AfterEach
    void writeReport() throws IOException {
        report.machine();
        System.out.println(report.write(Path.of("target", "siege")));
    }

    @Test
    void noMemberNoticesAndEveryDecisionIsKept() throws Exception {
        try (FabricCluster managers = FabricCluster.of(3, 0)
                        .withEngine(FabricCluster.Engine.PROCESS)
                        .withJvmOptions(Attack.jvm(System.getProperty("fabric.heap", "256m")))
                        .start();
                Fleet fleet = new Fleet(managers.apiAddresses(), report)) {
            fleet.join(agents, managers.createToken(Role.PEER, 0).text(), 16, JOINED);
            ControlClient admin = managers.adminClient();
            long opened = fleet.counts().opened.sum();
            long lost = fleet.counts().lostBeats.sum();
            Attack.Force force = new Attack.Force(strangers, 1, true, true);
            try (Attack attack = Attack.begin(folder.resolve("attack"), managers, force)) {
                List<Usage> before = Usage.of(Usage.processes(managers));
                live(fleet, managers, admin, System.nanoTime() + length.toNanos());
                assertTrue(attack.isAlive(), "the attackers have ended");
                report(before, Usage.of(Usage.processes(managers)));
                report.headline("connections that strangers held at once", (double) attack.mostHeld(), "");
                Attack.Strike all = attack.last();
                report.headline("connections that strangers made", (double) all.made(), "");
                report.fact("attackers", "connections that could not be made", (double) all.failed(), "");
                report.fact("attackers", "requests of the peer and the operator", (double) all.asked(), "");
            }
            report.headline("heartbeats lost", (double) fleet.counts().lostBeats.sum() - lost, "");
            report.headline(
                    "streams of honest agents that broke",
                    (double) fleet.counts().opened.sum() - opened,
                    "");
            assertEquals(0, fleet.counts().gone.sum());
            assertEquals(Set.of(), missing(admin), "decisions that are not in the audit chain");
        }
    }

    private void report(List<Usage> before, List<Usage> after) {
        for (int i = 0; i < after.size(); i++) {
            String name = "m" + (i + 1);
            report.fact(name, "resident memory", after.get(i).residentMib(), "MiB");
            report.fact(name, "of a processor", after.get(i).percentSince(before.get(i), length), "%");
            assertTrue(after.get(i).residentMib() < Attack.MEMORY_MIB, name + " has " + after.get(i));
        }
    }

    /** Members ask, with kept connections and with new ones, an admin decides, and all agents hear of a change. */
    private void live(Fleet fleet, FabricCluster managers, ControlClient admin, long end) {
        Series kept = report.series("a member asks over its connection");
        Series fresh = report.series("a member asks over a new connection");
        Series decided = report.series("an admin decides");
        Series acknowledged = report.series("a node moves: acknowledged");
        Series heard = report.series("a node moves: until each agent has heard of it");
        JoinedNode member = fleet.agents().get(0).membership();
        ControlClient client = new ControlClient(member.tls(), managers.apiAddresses(), null);
        long next = System.nanoTime();
        while (System.nanoTime() < end) {
            // A node that asked without a pause would be made to wait.
            LockSupport.parkNanos(PAUSE_NANOS);
            ask(client, kept);
            ask(new ControlClient(member.tls(), managers.apiAddresses(), null), fresh);
            if (System.nanoTime() >= next) {
                next = System.nanoTime() + DECISION_NANOS;
                String request = "decision-" + UUID.randomUUID();
                long start = System.nanoTime();
                admin.call(
                        "POST",
                        "/v1/tokens",
                        Map.of("role", "peer", "ttlSeconds", 600, "uses", 1),
                        String.class,
                        request);
                decided.recordSince(start);
                decisions.add(request);
                long asked = fleet.change(managers.apiAddresses(), acknowledged);
                assertEquals(0, fleet.awaitAll(heard, asked, TOLD));
            }
        }
        report.headline("decisions of an admin", decisions.size(), "");
    }

    private static void ask(ControlClient client, Series series) {
        long start = System.nanoTime();
        client.call("GET", "/v1/netmap", null, String.class);
        series.recordSince(start);
    }

    private Set<String> missing(ControlClient admin) {
        Set<String> missing = new HashSet<>(decisions);
        long after = 0;
        JsonNode items;
        do {
            items = Json.mapper()
                    .readTree(admin.call("GET", "/v1/audit?limit=1000&after=" + after, null, String.class))
                    .path("items");
            for (JsonNode item : items) {
                missing.remove(item.path("request").asString());
                after = item.path("number").asLong();
            }
        } while (!items.isEmpty());
        return missing;
    }
}
