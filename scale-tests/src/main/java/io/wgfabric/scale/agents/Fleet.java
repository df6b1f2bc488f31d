package io.wgfabric.scale.agents;

import io.wgfabric.agent.ControlClient;
import io.wgfabric.agent.ControlException;
import io.wgfabric.api.NodeEndpoints;
import io.wgfabric.core.codec.Json;
import io.wgfabric.scale.report.NodeEvent;
import io.wgfabric.scale.report.RunReport;
import io.wgfabric.scale.report.Series;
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

/**
 * The fleet is all light agents of a run. It lets them join, changes something, and notes when each has heard of it.
 */
final class Fleet implements AutoCloseable {
    /** One agent in this many verifies what it hears. */
    private static final int VERIFIES = 50;

    private static final int FIRST_PORT = 20_000;
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final Duration DECIDED = Duration.ofMinutes(3);

    /** The endpoints that a node tells to a manager. */
    private record NewReach(NodeEndpoints endpoints) {}

    private final List<String> managers;
    private final RunReport report;
    private final SharedClient connections = new SharedClient("127.0.0.1");
    private final ScheduledExecutorService timer = Executors.newScheduledThreadPool(2, Fleet::daemon);
    private final List<LightAgent> agents = Collections.synchronizedList(new ArrayList<>());
    private final Counts counts = new Counts();
    private int changes;

    Fleet(List<String> managers, RunReport report) {
        this.managers = List.copyOf(managers);
        this.report = report;
    }

    private static Thread daemon(Runnable task) {
        Thread thread = new Thread(task, "light-agents");
        thread.setDaemon(true);
        return thread;
    }

    Counts counts() {
        return counts;
    }

    List<LightAgent> agents() {
        return List.copyOf(agents);
    }

    /**
     * Lets this many agents join, some at a time; each opens its stream as soon as it has joined.
     *
     * @return how long it took until the last had joined
     */
    Duration join(int count, String token, int together, Duration limit) throws InterruptedException {
        ExecutorService joining = Executors.newFixedThreadPool(together, Fleet::daemon);
        CountDownLatch told = new CountDownLatch(count);
        long start = System.nanoTime();
        try {
            for (int i = 0; i < count; i++) {
                int number = i;
                joining.execute(() -> join(number, token, told));
            }
            joining.shutdown();
            if (!joining.awaitTermination(limit.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new IllegalStateException(agents.size() + " of " + count + " agents joined in time");
            }
        } finally {
            joining.shutdownNow();
        }
        Duration took = Duration.ofNanos(System.nanoTime() - start);
        if (!told.await(limit.toMillis(), TimeUnit.MILLISECONDS)) {
            throw new IllegalStateException(told.getCount() + " agents heard nothing");
        }
        return took;
    }

    private void join(int number, String token, CountDownLatch told) {
        String name = "light-" + (number + 1);
        report.event(NodeEvent.Kind.STARTED, name);
        long start = System.nanoTime();
        List<String> order = new ArrayList<>(managers);
        Collections.rotate(order, number % managers.size());
        JoinedNode membership =
                JoinedNode.join(name, token, order, JoinedNode.endpoints(number, FIRST_PORT), number % VERIFIES == 0);
        report.series("join: from new keys to the certificate").recordSince(start);
        report.event(NodeEvent.Kind.JOINED, name);
        LightAgent agent = new LightAgent(membership, order, connections, timer, counts);
        agents.add(agent);
        Series series = report.series("join: from new keys to the first line of the stream");
        agent.start(() -> {
            series.recordSince(start);
            told.countDown();
        });
    }

    /**
     * Lets an agent move, and asks these managers until one has decided. All agents listen for that. Each time another
     * agent moves, since a node may not move without end.
     *
     * @param acknowledged gets how long that took
     * @return {@link System#nanoTime} before it asked
     */
    long change(List<String> through, Series acknowledged) {
        JoinedNode mover = agents().get(changes % agents().size()).membership();
        changes++;
        NodeEndpoints endpoints = JoinedNode.endpoints(changes, FIRST_PORT + 2 * changes);
        String json = Json.mapper().writeValueAsString(endpoints);
        // A manager may add how others see the node.
        agents().forEach(agent -> agent.listen(json.substring(0, json.length() - 1)));
        ControlClient client = new ControlClient(mover.tls(), through, null);
        long start = System.nanoTime();
        insist(client, "/v1/nodes/" + mover.node().id() + "/reach", new NewReach(endpoints));
        acknowledged.recordSince(start);
        return start;
    }

    private static void insist(ControlClient client, String path, NewReach body) {
        long deadline = System.nanoTime() + DECIDED.toNanos();
        while (true) {
            try {
                client.call("PUT", path, body, Void.class);
                return;
            } catch (ControlException e) {
                if (e.isRejection() || System.nanoTime() > deadline) {
                    throw e;
                }
            }
        }
    }

    /**
     * Waits until all have heard of the last change.
     *
     * @param series gets for each agent the time that it took
     * @param sinceNanos the moment from which that time is counted
     * @return how many agents have not heard of it by then
     */
    long awaitAll(Series series, long sinceNanos, Duration limit) {
        List<LightAgent> all = agents();
        var unused = await(limit, () -> all.stream().allMatch(agent -> agent.heardNanos() != null));
        long deaf = 0;
        for (LightAgent agent : all) {
            Long nanos = agent.heardNanos();
            if (nanos == null) {
                deaf++;
            } else {
                series.record(Duration.ofNanos(nanos - sinceNanos));
            }
        }
        return deaf;
    }

    private static boolean await(Duration limit, BooleanSupplier condition) {
        long deadline = System.nanoTime() + limit.toNanos();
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
        agents().forEach(LightAgent::close);
        timer.shutdownNow();
        connections.close();
    }
}
