package io.wgfabric.scale.agents;

import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.manager.internal.server.ManagerApiClientFactory;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.crypto.NativeCryptoInstaller;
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
 * Runs a denial-of-service attack on the managers. It attacks as anonymous clients, as a peer and with an API
 * credential. Prints one {@link DosAttack.AttackStats} per second and exits when standard input is closed.
 *
 * <p>Arguments: {@code CLIENTS ADDRESSES TOKEN-FILE OPERATOR-FILE MANAGER…}. Pass {@code -} for a file to disable that
 * attacker.
 */
public final class DosAttackerMain {
    static final String NO_FILE = "-";

    private final LongAdder requests = new LongAdder();

    private DosAttackerMain() {}

    @SuppressWarnings("SystemOut") // the parent process reads standard output
    public static void main(String[] arguments) throws IOException {
        NativeCryptoInstaller.install();
        List<String> managers = List.of(arguments).subList(4, arguments.length);
        DosAttackerMain attackers = new DosAttackerMain();
        ScheduledExecutorService executor = Executors.newScheduledThreadPool(3);
        if (!arguments[2].equals(NO_FILE)) {
            String name = "mallory-" + ProcessHandle.current().pid();
            String token = Files.readString(Path.of(arguments[2]));
            SimulatedNodeCredentials peer = SimulatedNodeCredentials.join(
                    name, token, managers, SimulatedNodeCredentials.endpoints(65_000, 1_000), false);
            executor.execute(() -> attackers.attackAsPeer(peer, managers));
        }
        if (!arguments[3].equals(NO_FILE)) {
            ControlPlaneClient operator = ManagerApiClientFactory.forOperator(Path.of(arguments[3]));
            executor.execute(() -> attackers.attackAsOperator(operator));
        }
        try (AnonymousConnectionFlood flood = new AnonymousConnectionFlood(
                Integer.parseInt(arguments[0]), Integer.parseInt(arguments[1]), managers)) {
            Runnable printStats = () -> System.out.println(new DosAttack.AttackStats(
                    flood.openConnections(),
                    flood.connects.sum(),
                    flood.connectFailures.sum(),
                    attackers.requests.sum()));
            var unused = executor.scheduleAtFixedRate(printStats, 1, 1, TimeUnit.SECONDS);
            while (System.in.read() >= 0) {
                // Ignore the input; only end of file matters.
            }
        } finally {
            executor.shutdownNow();
        }
    }

    /** Attacks the managers as a malicious peer. It floods them with requests, watch streams and endpoint changes. */
    private void attackAsPeer(SimulatedNodeCredentials peer, List<String> managers) {
        ControlPlaneClient client = new ControlPlaneClient(peer.tls(), managers, null);
        String nodePath = "/v1/nodes/" + peer.node().id();
        List<InputStream> streams = new ArrayList<>();
        for (int i = 0; !Thread.currentThread().isInterrupted(); i++) {
            NodeEndpoints endpoints = SimulatedNodeCredentials.endpoints(65_000, 1_000 + i % 60_000);
            attempt(() -> client.call("PUT", nodePath + "/endpoints", Map.of("endpoints", endpoints), Void.class));
            attempt(() -> client.call("POST", nodePath + "/rotate", null, Void.class));
            attempt(() -> client.call("POST", "/v1/tokens", Map.of("role", "mgmt"), Void.class));
            attempt(() -> streams.add(client.openStream("/v1/watch")));
        }
    }

    /**
     * Attacks the managers as a malicious operator. It attempts privilege escalation, and floods the audit log to evict
     * other callers' entries.
     */
    private void attackAsOperator(ControlPlaneClient operator) {
        while (!Thread.currentThread().isInterrupted()) {
            attempt(() -> operator.call("POST", "/v1/tokens", Map.of("role", "mgmt", "ttlSeconds", 600), Void.class));
            attempt(() -> operator.call("POST", "/v1/operators", Map.of("name", "eve2"), Void.class));
            attempt(() -> operator.call("POST", "/v1/tokens", Map.of("role", "peer", "ttlSeconds", 600), Void.class));
            attempt(() -> operator.call("GET", "/v1/backup", null, String.class));
        }
    }

    private interface ApiCall {
        void run() throws IOException;
    }

    /** Sends one request and ignores rejections. Backs off after any other failure, like a well-behaved client. */
    private void attempt(ApiCall call) {
        requests.increment();
        try {
            call.run();
        } catch (ControlPlaneException | IOException e) {
            if (!(e instanceof ControlPlaneException controlException && controlException.isRejection())) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
            }
        }
    }
}
