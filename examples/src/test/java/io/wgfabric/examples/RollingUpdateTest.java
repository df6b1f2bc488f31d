package io.wgfabric.examples;

import static io.wgfabric.examples.OrdersDeployment.SERVICE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.examples.OrdersDeployment.Replica;
import io.wgfabric.peer.FabricPeer;
import io.wgfabric.protocol.internal.access.ClusterServices;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.Durations;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.URL;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Updates, kills and freezes replicas of {@code examples/orders} under load. Requires root and a network namespace of its own. */
@Tag("services")
final class RollingUpdateTest {
    private static final Duration PEER_FAILOVER = Duration.ofSeconds(3);
    private static final Duration DNS_FAILOVER = Duration.ofSeconds(20);
    private static final Duration GRACE = Duration.ofSeconds(15);
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(15);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);
    private static final String URL = "http://" + SERVICE + "/orders?item=";

    @Test
    void updateLosesNoRequestAndClientsAvoidAKilledReplica(@TempDir Path project) throws Exception {
        try (var deployment = new OrdersDeployment(project)) {
            NodeDriver web = deployment.addPeer("web-1", "checkout");
            deployment.prepare();
            List<Replica> replicas =
                    List.of(deployment.startReplica(), deployment.startReplica(), deployment.startReplica());
            deployment.cluster().network().connectCurrentNamespace();
            var token = deployment.cluster().createToken(NodeRole.PEER, 1, "--ephemeral", "--tag", "checkout");
            try (FabricPeer peer =
                    FabricPeer.builder().name("web-2").token(token.text()).start()) {
                assertFailover(assertLosslessUpdate(deployment, replicas, peer, web), peer, web);
            }
        }
    }

    @Test
    void pooledClientNeverWaitsLongAndReplicasReturnWithoutARestart(@TempDir Path project) throws Exception {
        try (var deployment = new OrdersDeployment(project)) {
            deployment.prepare();
            deployment.setGrace(GRACE);
            List<Replica> replicas =
                    List.of(deployment.startReplica(), deployment.startReplica(), deployment.startReplica());
            deployment.cluster().network().connectCurrentNamespace();
            var token = deployment.cluster().createToken(NodeRole.PEER, 1, "--ephemeral", "--tag", "checkout");
            var load = new Load();
            try (FabricPeer peer = FabricPeer.builder()
                            .name("web-2")
                            .token(token.text())
                            .start();
                    load) {
                HttpClient http =
                        HttpClient.newBuilder().proxy(peer.proxySelector()).build();
                load.start("keep-alive", 8, item -> post(http, item));
                replicas.forEach(load::awaitResponseFrom);
                failAllAtOnce(deployment, replicas, load);
                report("Slowest request while replicas failed", Duration.ofNanos(load.slowestNanos.get()));
                assertFalse(load.failures.isEmpty(), "the faults must hit a pooled connection");
                expireAndRejoin(deployment, replicas.subList(1, 3), load);
            }
            Duration slowest = Duration.ofNanos(load.slowestNanos.get());
            report("Slowest of " + load.sent + " requests, of which " + load.failures.size() + " failed", slowest);
            assertTrue(slowest.compareTo(LONGEST_WAIT) <= 0, () -> "a request took " + slowest + ": " + load.failures);
        }
    }

    /** No manager can report these failures, and the helper of the frozen replica keeps running. */
    private static void failAllAtOnce(OrdersDeployment deployment, List<Replica> replicas, Load load) {
        Replica killed = replicas.get(0);
        Replica frozen = replicas.get(1);
        cutOffFromManager(deployment, replicas);
        killWithHelper(killed);
        frozen.host().sh("kill -STOP $1", frozen.process().pid());
        Await.sleep(GRACE.multipliedBy(2));
        load.awaitResponseFrom(replicas.get(2));

        frozen.host().sh("kill -CONT $1", frozen.process().pid());
        reconnectToManager(replicas);
        Await.until("the removal of " + killed.name(), () -> !deployment.isMember(killed));
        replicas.subList(1, 3).forEach(load::awaitResponseFrom);
    }

    /** Unlike three nodes, two are no mass failure, so the manager removes them. */
    private static void expireAndRejoin(OrdersDeployment deployment, List<Replica> replicas, Load load) {
        cutOffFromManager(deployment, replicas);
        Await.sleep(GRACE.multipliedBy(2));
        Await.until("the replicas to expire", () -> replicas.stream().noneMatch(deployment::isMember));

        reconnectToManager(replicas);
        report(
                "Time to rejoin",
                Await.until(
                        "the replicas to rejoin",
                        () -> deployment.listedReplicas().size() == replicas.size()));
        deployment.listedReplicas().forEach(load::awaitResponseFrom);
    }

    private static void cutOffFromManager(OrdersDeployment deployment, List<Replica> replicas) {
        String rules = """
                table inet partition {
                  chain input { type filter hook input priority 0; ip saddr %1$s drop; }
                  chain output { type filter hook output priority 0; ip daddr %1$s drop; }
                }
                """.formatted(deployment.cluster().manager().address());
        replicas.forEach(replica -> replica.host().nft(rules));
    }

    private static void reconnectToManager(List<Replica> replicas) {
        replicas.forEach(replica -> replica.host().nft("delete table inet partition"));
    }

    private static void killWithHelper(Replica victim) {
        List<Long> processes =
                victim.host().processes().stream().map(ProcessHandle::pid).toList();
        assertEquals(2, processes.size(), "the JVM and its helper");
        // Stopped first, so that neither process can react to the death of the other.
        victim.host().sh("kill -STOP $1 $2; kill -KILL $1 $2", processes.get(0), processes.get(1));
    }

    /** Returns the new replicas. */
    private static List<Replica> assertLosslessUpdate(
            OrdersDeployment deployment, List<Replica> oldReplicas, FabricPeer peer, NodeDriver web) throws Exception {
        HttpClient http = HttpClient.newBuilder().proxy(peer.proxySelector()).build();
        List<Replica> replicas = new ArrayList<>();
        var load = new Load();
        try (load) {
            load.start("keep-alive", 4, item -> post(http, item));
            load.start("connect", 2, item -> post(peer, item));
            load.start("curl", 1, item -> curl(web, item));
            for (Replica old : oldReplicas) {
                Replica replacement = deployment.startReplica();
                replicas.add(replacement);
                load.awaitResponseFrom(replacement);
                load.awaitResponseFrom(old);
                old.process().destroy();
                report(
                        "Shutdown after SIGTERM",
                        Await.until(
                                old.name() + " to exit", () -> !old.process().isAlive()));
            }
            replicas.forEach(load::awaitResponseFrom);
        }
        System.out.println(
                "Requests during the update: " + load.succeeded + " succeeded, " + load.failures.size() + " failed");
        report("Slowest request", Duration.ofNanos(load.slowestNanos.get()));

        assertEquals(List.of(), load.failures.stream().limit(10).toList());
        assertEquals(
                List.of(load.sent + "|" + load.sent),
                deployment.query("SELECT count(*), count(DISTINCT item) FROM orders"));
        assertEquals(replicas.stream().map(Replica::name).collect(Collectors.toSet()), deployment.listedReplicas());
        return replicas;
    }

    private static void assertFailover(List<Replica> replicas, FabricPeer peer, NodeDriver web) throws IOException {
        String response = curl(web, "before");
        Replica victim = replicas.stream()
                .filter(replica -> response.contains(replica.name()))
                .findFirst()
                .orElseThrow();
        assertTrue(lookUp(web).contains(victim.address()));

        long killed = System.nanoTime();
        killWithHelper(victim);
        var load = new Load();
        Duration dnsFailover;
        try (load) {
            load.start("connect", 8, item -> post(peer, item));
            Await.until("DNS to omit " + victim.name(), () -> !lookUp(web).contains(victim.address()));
            curl(web, "after");
            dnsFailover = Durations.since(killed);
        }
        Duration peerFailover = Duration.ofNanos(load.slowestNanos.get());
        Duration ttl =
                Duration.ofSeconds(Long.parseLong(dig(web, "+noall +answer").split("\\s+", -1)[1]));
        report("After kill -9, slowest of " + load.sent + " requests on new connections from FabricPeer", peerFailover);
        report("After kill -9, time until DNS returns only live replicas", dnsFailover);
        report("The same for a client that caches for the TTL", dnsFailover.plus(ttl));

        assertEquals(List.of(), load.failures.stream().limit(10).toList());
        assertTrue(peerFailover.compareTo(PEER_FAILOVER) <= 0, "FabricPeer took " + peerFailover);
        assertTrue(dnsFailover.plus(ttl).compareTo(DNS_FAILOVER) <= 0, "DNS took " + dnsFailover.plus(ttl));
    }

    /** Returns the service's addresses from both the agent's DNS server and the host's resolver. */
    private static List<String> lookUp(NodeDriver node) {
        return (dig(node, "+short") + "\n" + node.host().sh("getent ahosts $1 | cut -d' ' -f1", SERVICE))
                .lines()
                .toList();
    }

    private static String dig(NodeDriver node, String options) {
        return node.host().sh("dig $1 -p $2 @$3 $4", options, ClusterServices.DNS_PORT, node.v4(), SERVICE);
    }

    /** Uses a pooled connection. The JDK's client does not repeat a POST. */
    private static String post(HttpClient http, String item) throws IOException, InterruptedException {
        var request = HttpRequest.newBuilder(URI.create(URL + item))
                .timeout(REQUEST_TIMEOUT)
                .POST(HttpRequest.BodyPublishers.noBody());
        return http.send(request.build(), HttpResponse.BodyHandlers.ofString()).body();
    }

    private static String post(FabricPeer peer, String item) throws IOException {
        try (Socket socket = peer.connect(SERVICE, 80)) {
            socket.setSoTimeout((int) REQUEST_TIMEOUT.toMillis());
            socket.getOutputStream()
                    .write(("POST /orders?item=" + item + " HTTP/1.0\r\n\r\n").getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static String curl(NodeDriver node, String item) {
        return node.host().sh("curl -fsS -m $1 -X POST \"$2\"", REQUEST_TIMEOUT.toSeconds(), URL + item);
    }

    private static void report(String label, Duration time) {
        System.out.println(label + ": " + time.toMillis() + " ms");
    }

    private interface Client {
        /** Places an order without retrying, and returns the response. */
        String order(String item) throws Exception;
    }

    /** Places orders with unique items until it is closed. */
    private static final class Load implements AutoCloseable {
        private static final Pattern REPLICA = Pattern.compile("\"replica\":\"([\\w-]+)\"}");

        /** Leaves CPU time for a replica that is starting. */
        private static final Duration PAUSE = Duration.ofMillis(50);

        final AtomicLong sent = new AtomicLong();
        final AtomicLong slowestNanos = new AtomicLong();
        final Map<String, Integer> succeeded = new ConcurrentHashMap<>();
        final Queue<String> failures = new ConcurrentLinkedQueue<>();
        private final Set<String> responders = ConcurrentHashMap.newKeySet();
        private final ExecutorService threads = Executors.newCachedThreadPool();

        void start(String kind, int concurrency, Client client) {
            for (int i = 0; i < concurrency; i++) {
                threads.execute(() -> {
                    do {
                        send(kind, client);
                        Await.sleep(PAUSE);
                    } while (!threads.isShutdown());
                });
            }
        }

        private void send(String kind, Client client) {
            long start = System.nanoTime();
            try {
                String response = client.order(kind + sent.incrementAndGet());
                responders.add(REPLICA.matcher(response)
                        .results()
                        .findFirst()
                        .orElseThrow(() -> new IOException("unexpected response: " + response))
                        .group(1));
                succeeded.merge(kind, 1, Integer::sum);
            } catch (Exception e) {
                failures.add(Instant.now() + " " + kind + ": " + e);
            }
            slowestNanos.accumulateAndGet(System.nanoTime() - start, Math::max);
        }

        void awaitResponseFrom(Replica replica) {
            awaitResponseFrom(replica.name());
        }

        void awaitResponseFrom(String name) {
            responders.remove(name);
            Await.until("a response from " + name, () -> responders.contains(name));
        }

        @Override
        public void close() {
            threads.shutdown();
            Await.until("the last requests to end", threads::isTerminated);
        }
    }
}
