package io.wgfabric.scale.agents;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Endpoint;
import io.wgfabric.protocol.internal.crypto.NativeCryptoInstaller;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import io.wgfabric.protocol.internal.wire.Lease;
import io.wgfabric.scale.report.LoadTestReport;
import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares how many TLS handshakes a manager completes at its peak, and while five times as many clients arrive. The manager
 * and the clients each have a CPU of their own, so that the clients' work does not count against the manager. The manager
 * may use only half of its CPU, because a handshake costs a client about as much, and the clients could not overload it.
 */
@Tag("agents")
final class HandshakeOverloadTest {
    private static final int AGENTS = 100;
    private static final int OVERLOAD_FACTOR = 5;
    private static final int CONCURRENT_CLIENTS = 8;
    private static final Duration PHASE = Duration.ofSeconds(20);

    /** Refusing the excess takes a fifth of the manager's time. In a collapse, it completes almost no handshake. */
    private static final double MIN_SHARE_OF_PEAK = 0.5;

    private final LongAdder completed = new LongAdder();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    @Test
    void keepsItsThroughputAndItsNodesUnderOverload() throws Exception {
        TlsContexts.restrictToP256();
        NativeCryptoInstaller.install();
        try (ClusterDriver cluster = ClusterDriver.of(1, 0)
                        .withEngine(FabricCluster.Engine.PROCESS)
                        .start();
                var fleet = new SimulatedAgentFleet(cluster, new LoadTestReport("handshake overload"))) {
            fleet.join(AGENTS, List.of(cluster.peerToken().text()), CONCURRENT_CLIENTS);
            var node = SimulatedNodeCredentials.join(
                    "client",
                    cluster.peerToken().text(),
                    cluster.apiAddresses(),
                    SimulatedNodeCredentials.endpoints(AGENTS, 1_000),
                    false);
            InetSocketAddress server =
                    Endpoint.parse(cluster.manager().apiAddress()).toSocketAddress();
            ProcessHandle manager = ResourceUsage.managerProcesses(cluster).get(0);
            setCpus(manager, "0");
            setCpus(ProcessHandle.current(), "1");

            // Warm up both sides.
            checkService(fleet);
            var unused = measurePeak(node.tls(), server);
            double peak;
            double overloaded;
            var quota = new CpuQuota(manager);
            try (quota) {
                peak = measurePeak(node.tls(), server);
                overloaded = measureAtRate(node.tls(), server, OVERLOAD_FACTOR * peak, () -> checkService(fleet));
                // The manager is faster by now, which must not flatter the result.
                peak = Math.max(peak, measurePeak(node.tls(), server));
            }

            System.out.printf(
                    "Handshakes per second: %.0f at the peak, %.0f under overload (minimum:  %.0f)%n",
                    peak, overloaded, MIN_SHARE_OF_PEAK * peak);
            assertEquals(AGENTS, fleet.count(SimulatedAgent.Counter.STREAMS_OPENED));

            assertTrue(overloaded >= MIN_SHARE_OF_PEAK * peak, "the throughput has collapsed");
        } finally {
            setCpus(ProcessHandle.current(), "0-1023");
            threads.shutdownNow();
        }
    }

    /** Checks that an operator's change reaches every agent, and that the manager suspects none of them. */
    private static void checkService(SimulatedAgentFleet fleet) {
        var unused = fleet.measurePropagation("change", AGENTS, fleet::changeAllNetmaps);
        assertEquals(
                AGENTS + 1, fleet.clusterStatus().path("nodes").path("online").asInt());
    }

    private static void setCpus(ProcessHandle process, String cpus) {
        ExternalCommandRunner.runChecked(
                "taskset", "--all-tasks", "--cpu-list", "--pid", cpus, Long.toString(process.pid()));
    }

    private double measurePeak(SSLContext tls, InetSocketAddress server) throws IOException, InterruptedException {
        Semaphore idleClients = new Semaphore(CONCURRENT_CLIENTS);
        long start = System.nanoTime();
        while (Durations.since(start).compareTo(PHASE) < 0) {
            idleClients.acquire();
            var unused = connect(new PreparedHandshake(tls), server)
                    .whenComplete((result, failure) -> idleClients.release());
        }
        return takeRateSince(start);
    }

    /**
     * Runs the check once the overload has lasted long enough to make a neglected agent suspect, and continues the overload
     * until the check has passed.
     */
    private double measureAtRate(SSLContext tls, InetSocketAddress server, double perSecond, Runnable check)
            throws IOException {
        Queue<PreparedHandshake> handshakes = new ArrayDeque<>();
        while (handshakes.size() < 2 * perSecond * (double) PHASE.toSeconds()) {
            handshakes.add(new PreparedHandshake(tls));
        }
        completed.reset();
        var checked = CompletableFuture.runAsync(
                check,
                CompletableFuture.delayedExecutor(
                        Lease.forCluster(AGENTS).overdueAfter().toSeconds(), TimeUnit.SECONDS, threads));
        long start = System.nanoTime();
        Duration due = Duration.ZERO;
        while (due.compareTo(PHASE) < 0 || !checked.isDone()) {
            assertFalse(handshakes.isEmpty(), "the manager does not serve its nodes during the overload");
            LockSupport.parkNanos(due.minus(Durations.since(start)).toNanos());
            due = due.plusNanos((long) (1e9 / perSecond));
            var unused = connect(handshakes.remove(), server);
        }
        assertTrue(Durations.since(start).compareTo(due.plusSeconds(1)) < 0, "the clients cannot reach the rate");
        double rate = takeRateSince(start);
        checked.join();
        return rate;
    }

    private CompletableFuture<Void> connect(PreparedHandshake handshake, InetSocketAddress server) {
        return CompletableFuture.runAsync(() -> completed.add(handshake.run(server) ? 1 : 0), threads);
    }

    private double takeRateSince(long startNanos) {
        return completed.sumThenReset() * 1e9 / (double) (System.nanoTime() - startNanos);
    }
}
