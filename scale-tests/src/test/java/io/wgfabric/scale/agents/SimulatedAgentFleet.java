package io.wgfabric.scale.agents;

import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.scale.report.LatencySeries;
import io.wgfabric.scale.report.LoadTestReport;
import io.wgfabric.scale.report.NodeTimelineEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Runs the simulated agents of a load test. It joins them, submits changes and measures propagation latency. */
final class SimulatedAgentFleet implements AutoCloseable {
    /** Only one in this many agents verifies netmap signatures. */
    private static final int VERIFY_ONE_IN = 50;

    private static final int FIRST_PORT = 20_000;
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final Duration COMMIT_TIMEOUT = Duration.ofMinutes(3);

    private record EndpointUpdateRequest(NodeEndpoints endpoints) {}

    private final List<String> managers;
    private final LoadTestReport report;
    private final SharedHttp2Client httpClient = new SharedHttp2Client("127.0.0.1");
    private final ScheduledExecutorService scheduler =
            Executors.newScheduledThreadPool(2, SimulatedAgentFleet::newDaemonThread);
    private final List<SimulatedAgent> agents = Collections.synchronizedList(new ArrayList<>());
    private final SimulatedAgentCounters counters = new SimulatedAgentCounters();
    private int changeCount;

    SimulatedAgentFleet(List<String> managers, LoadTestReport report) {
        this.managers = List.copyOf(managers);
        this.report = report;
    }

    private static Thread newDaemonThread(Runnable task) {
        Thread thread = new Thread(task, "simulated-agents");
        thread.setDaemon(true);
        return thread;
    }

    SimulatedAgentCounters counters() {
        return counters;
    }

    List<SimulatedAgent> agents() {
        return List.copyOf(agents);
    }

    /** Adds {@code count} running agents to the cluster. Returns the time that all joins took. */
    Duration join(int count, String token, int concurrency, Duration timeout) throws InterruptedException {
        ExecutorService executor = Executors.newFixedThreadPool(concurrency, SimulatedAgentFleet::newDaemonThread);
        CountDownLatch firstMessages = new CountDownLatch(count);
        long start = System.nanoTime();
        try {
            for (int i = 0; i < count; i++) {
                int index = i;
                executor.execute(() -> join(index, token, firstMessages));
            }
            executor.shutdown();
            if (!executor.awaitTermination(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new IllegalStateException("timed out: only " + agents.size() + " of " + count + " agents joined");
            }
        } finally {
            executor.shutdownNow();
        }
        Duration elapsed = Duration.ofNanos(System.nanoTime() - start);
        if (!firstMessages.await(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
            throw new IllegalStateException("timed out waiting for " + firstMessages.getCount()
                    + " agents to receive their first netmap update");
        }
        return elapsed;
    }

    private void join(int index, String token, CountDownLatch firstMessages) {
        String name = "light-" + (index + 1);
        report.recordEvent(NodeTimelineEvent.EventType.STARTED, name);
        long start = System.nanoTime();
        List<String> managerOrder = new ArrayList<>(managers);
        Collections.rotate(managerOrder, index % managers.size());
        SimulatedNodeCredentials joinedNode = SimulatedNodeCredentials.join(
                name,
                token,
                managerOrder,
                SimulatedNodeCredentials.endpoints(index, FIRST_PORT),
                index % VERIFY_ONE_IN == 0);
        report.series("join: key generation to certificate").recordSince(start);
        report.recordEvent(NodeTimelineEvent.EventType.JOINED, name);
        SimulatedAgent agent = new SimulatedAgent(joinedNode, managerOrder, httpClient, scheduler, counters);
        agents.add(agent);
        LatencySeries series = report.series("join: key generation to first watch message");
        agent.start(() -> {
            series.recordSince(start);
            firstMessages.countDown();
        });
    }

    /**
     * Changes the endpoints of one agent. All agents then expect the resulting netmap update. Each call uses the next
     * agent, because endpoint changes are rate-limited.
     *
     * @return the {@link System#nanoTime} just before the first request
     */
    long changeEndpoints(List<String> targetManagers, LatencySeries ackLatency) {
        SimulatedNodeCredentials node =
                agents().get(changeCount % agents().size()).joinedNode();
        changeCount++;
        NodeEndpoints endpoints = SimulatedNodeCredentials.endpoints(changeCount, FIRST_PORT + 2 * changeCount);
        String json = Json.mapper().writeValueAsString(endpoints);
        // Match only a prefix, because a manager may append the node's observed endpoints.
        agents().forEach(agent -> agent.expect(json.substring(0, json.length() - 1)));
        ControlPlaneClient client = new ControlPlaneClient(node.tls(), targetManagers, null);
        long start = System.nanoTime();
        putWithRetry(client, "/v1/nodes/" + node.node().id() + "/endpoints", new EndpointUpdateRequest(endpoints));
        ackLatency.recordSince(start);
        return start;
    }

    private static void putWithRetry(ControlPlaneClient client, String path, EndpointUpdateRequest body) {
        long deadline = System.nanoTime() + COMMIT_TIMEOUT.toNanos();
        while (true) {
            try {
                client.call("PUT", path, body, Void.class);
                return;
            } catch (ControlPlaneException e) {
                if (e.isRejection() || System.nanoTime() > deadline) {
                    throw e;
                }
            }
        }
    }

    /** Measures how long the last endpoint change took to reach each agent. Returns how many agents missed it. */
    long awaitPropagation(LatencySeries series, long sinceNanos, Duration timeout) {
        List<SimulatedAgent> allAgents = agents();
        var unused = await(timeout, () -> allAgents.stream().allMatch(agent -> agent.receivedAtNanos() != null));
        long missed = 0;
        for (SimulatedAgent agent : allAgents) {
            Long nanos = agent.receivedAtNanos();
            if (nanos == null) {
                missed++;
            } else {
                series.record(Duration.ofNanos(nanos - sinceNanos));
            }
        }
        return missed;
    }

    private static boolean await(Duration timeout, BooleanSupplier condition) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() > deadline) {
                return false;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        return true;
    }

    @Override
    public void close() {
        agents().forEach(SimulatedAgent::close);
        scheduler.shutdownNow();
        httpClient.close();
    }
}
