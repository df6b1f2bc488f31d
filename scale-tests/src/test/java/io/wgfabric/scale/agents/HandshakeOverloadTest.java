package io.wgfabric.scale.agents;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.protocol.internal.crypto.NativeCryptoInstaller;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import io.wgfabric.scale.report.LoadTestReport;
import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares how many TLS handshakes a manager completes at its peak, and while five times as many clients arrive. The manager
 * and the clients each have a CPU of their own, so that the clients' work does not count against the manager.
 */
@Tag("agents")
final class HandshakeOverloadTest {
    private static final int AGENTS = 100;
    private static final int OVERLOAD_FACTOR = 5;
    private static final int CONCURRENT_CLIENTS = 8;
    private static final Duration PHASE = Duration.ofSeconds(20);

    /** An agent's first connect timeout. A handshake that takes longer does not count. */
    private static final Duration CONNECT_TIMEOUT = Duration.ofMillis(1_500);

    private final LongAdder completed = new LongAdder();

    @Test
    void keepsItsThroughputAndItsNodesUnderOverload() throws Exception {
        TlsContexts.restrictToP256();
        NativeCryptoInstaller.install();
        try (ClusterDriver cluster = ClusterDriver.of(1, 0)
                        .withEngine(FabricCluster.Engine.PROCESS)
                        .start();
                var fleet = new SimulatedAgentFleet(cluster, new LoadTestReport("handshake overload"));
                var clients = new SharedHttp2Client("127.0.0.2")) {
            fleet.join(AGENTS, List.of(cluster.peerToken().text()), CONCURRENT_CLIENTS);
            var node = SimulatedNodeCredentials.join(
                    "client",
                    cluster.peerToken().text(),
                    cluster.apiAddresses(),
                    SimulatedNodeCredentials.endpoints(AGENTS, 1_000),
                    false);
            SslContextFactory.Client tls = SharedHttp2Client.sslContextFactory(node.tls());
            tls.setSessionCachingEnabled(false);
            Supplier<CompletableFuture<?>> connect =
                    () -> clients.connect(cluster.manager().apiAddress(), tls, CONNECT_TIMEOUT)
                            .thenAccept(session -> {
                                completed.increment();
                                SharedHttp2Client.close(session);
                            });
            setCpus(ResourceUsage.managerProcesses(cluster).get(0), "0");
            setCpus(ProcessHandle.current(), "1");

            // The first phase also warms up both sides.
            double peak = Math.max(measurePeak(connect), measurePeak(connect));
            double overloaded = measureAtRate(connect, OVERLOAD_FACTOR * peak);

            System.out.printf("Handshakes per second: %.0f at the peak, %.0f under overload%n", peak, overloaded);
            assertEquals(AGENTS, fleet.count(SimulatedAgent.Counter.STREAMS_OPENED));
            assertEquals(
                    AGENTS + 1,
                    fleet.clusterStatus().path("nodes").path("online").asInt());
            assertTrue(overloaded >= 0.8 * peak, "the throughput should not collapse");
        } finally {
            setCpus(ProcessHandle.current(), "0-1023");
        }
    }

    private static void setCpus(ProcessHandle process, String cpus) {
        ExternalCommandRunner.runChecked(
                "taskset", "--all-tasks", "--cpu-list", "--pid", cpus, Long.toString(process.pid()));
    }

    private double measurePeak(Supplier<CompletableFuture<?>> connect) throws InterruptedException {
        Semaphore idleClients = new Semaphore(CONCURRENT_CLIENTS);
        long start = System.nanoTime();
        while (Durations.since(start).compareTo(PHASE) < 0) {
            idleClients.acquire();
            var unused = connect.get().whenComplete((result, failure) -> idleClients.release());
        }
        return takeRateSince(start);
    }

    private double measureAtRate(Supplier<CompletableFuture<?>> connect, double perSecond) {
        long start = System.nanoTime();
        for (int i = 0; i < perSecond * (double) PHASE.toSeconds(); i++) {
            LockSupport.parkNanos(start + (long) (i * 1e9 / perSecond) - System.nanoTime());
            var unused = connect.get();
        }
        assertTrue(Durations.since(start).compareTo(PHASE.plusSeconds(1)) < 0, "the clients cannot reach the rate");
        return takeRateSince(start);
    }

    private double takeRateSince(long startNanos) {
        return completed.sumThenReset() * 1e9 / (double) (System.nanoTime() - startNanos);
    }
}
