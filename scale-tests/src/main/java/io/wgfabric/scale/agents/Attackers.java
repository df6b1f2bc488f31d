package io.wgfabric.scale.agents;

import io.wgfabric.agent.ControlClient;
import io.wgfabric.agent.ControlException;
import io.wgfabric.api.NodeEndpoints;
import io.wgfabric.manager.server.ManagerClients;
import io.wgfabric.manager.server.NativeCrypto;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;

/**
 * Strangers, a hostile peer and a hostile operator, as a program: {@code Attackers STRANGERS ADDRESSES TOKEN-FILE
 * OPERATOR-FILE MANAGER…}, with {@code -} for a file of nobody. It prints {@link Attack.Strike} each second, and ends
 * with its input.
 */
public final class Attackers {
    private static final String NOBODY = "-";

    private final LongAdder asked = new LongAdder();

    private Attackers() {}

    @SuppressWarnings("SystemOut") // a program whose output is read
    public static void main(String[] arguments) throws IOException {
        NativeCrypto.install();
        List<String> managers = List.of(arguments).subList(4, arguments.length);
        Attackers attackers = new Attackers();
        ScheduledExecutorService threads = Executors.newScheduledThreadPool(3);
        if (!arguments[2].equals(NOBODY)) {
            JoinedNode mallory = JoinedNode.join(
                    "mallory-" + ProcessHandle.current().pid(),
                    Files.readString(Path.of(arguments[2])),
                    managers,
                    JoinedNode.endpoints(65_000, 1_000),
                    false);
            threads.execute(() -> attackers.attackAsPeer(mallory, managers));
        }
        if (!arguments[3].equals(NOBODY)) {
            ControlClient eve = ManagerClients.forOperator(Path.of(arguments[3]));
            threads.execute(() -> attackers.attackAsOperator(eve));
        }
        try (Strangers strangers =
                new Strangers(Integer.parseInt(arguments[0]), Integer.parseInt(arguments[1]), managers)) {
            var unused = threads.scheduleAtFixedRate(
                    () -> System.out.println(new Attack.Strike(
                            strangers.held(), strangers.made.sum(), strangers.failed.sum(), attackers.asked.sum())),
                    1,
                    1,
                    TimeUnit.SECONDS);
            while (System.in.read() >= 0) {
                // this process gets no orders
            }
        } finally {
            threads.shutdownNow();
        }
    }

    /** Asks as often as it can, opens streams without end, and moves all the time. */
    private void attackAsPeer(JoinedNode mallory, List<String> managers) {
        ControlClient client = new ControlClient(mallory.tls(), managers, null);
        String self = "/v1/nodes/" + mallory.node().id();
        List<InputStream> streams = new ArrayList<>();
        for (int i = 0; !Thread.currentThread().isInterrupted(); i++) {
            NodeEndpoints moved = JoinedNode.endpoints(65_000, 1_000 + i % 60_000);
            attempt(() -> client.call("PUT", self + "/reach", Map.of("endpoints", moved), Void.class));
            attempt(() -> client.call("POST", self + "/rotate", null, Void.class));
            attempt(() -> client.call("POST", "/v1/tokens", Map.of("role", "mgmt"), Void.class));
            attempt(() -> streams.add(client.openStream("/v1/watch")));
        }
    }

    /** Tries to become more, and to push out of the audit chain what others decided. */
    private void attackAsOperator(ControlClient eve) {
        while (!Thread.currentThread().isInterrupted()) {
            attempt(() -> eve.call("POST", "/v1/tokens", Map.of("role", "mgmt", "ttlSeconds", 600), Void.class));
            attempt(() -> eve.call("POST", "/v1/operators", Map.of("name", "eve2"), Void.class));
            attempt(() -> eve.call("POST", "/v1/tokens", Map.of("role", "peer", "ttlSeconds", 600), Void.class));
            attempt(() -> eve.call("GET", "/v1/backup", null, String.class));
        }
    }

    private interface Attempt {
        void run() throws IOException;
    }

    /** Makes one attempt. Refusals are expected; after another failure it pauses, as an honest client does. */
    private void attempt(Attempt attempt) {
        asked.increment();
        try {
            attempt.run();
        } catch (ControlException | IOException e) {
            if (!(e instanceof ControlException refused && refused.isRejection())) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
            }
        }
    }
}
