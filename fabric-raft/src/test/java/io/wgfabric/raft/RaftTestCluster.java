package io.wgfabric.raft;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.log.contract.CommandRecordingReplica;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/** A test cluster of Raft members that run in this JVM on the loopback address. */
final class RaftTestCluster implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofSeconds(10);

    record TestMember(String id, RaftReplicatedLog log, CommandRecordingReplica replica) {
        private void awaitLeader() {
            if (log.status().leader() == null) {
                awaitUntil(() -> log.status().leader() != null);
            }
        }

        String append(String command) throws Exception {
            awaitLeader();
            return new String(get(appendAsync(command, TIMEOUT)), StandardCharsets.UTF_8);
        }

        CompletableFuture<byte[]> appendAsync(String command, Duration timeout) {
            return log.append(command.getBytes(StandardCharsets.UTF_8), timeout).toCompletableFuture();
        }

        void addVoter(String member) throws Exception {
            get(log.addVoter(member, TIMEOUT));
        }

        void removeVoter(String member) throws Exception {
            get(log.removeVoter(member, TIMEOUT));
        }

        void barrier() throws Exception {
            awaitLeader();
            get(log.barrier(TIMEOUT));
        }

        boolean isLeader() {
            return log.status().isLeader();
        }

        boolean hasRole(RaftMemberStatus.Role role) {
            return log.status().role() == role;
        }

        Set<String> connected() {
            return log.status().connected();
        }
    }

    private final Path directory;
    private final String name;
    private final List<InetSocketAddress> addresses = new CopyOnWriteArrayList<>();
    private final TreeMap<String, InetSocketAddress> ports = new TreeMap<>();
    private final TreeMap<String, TestMember> nodes = new TreeMap<>();

    RaftTestCluster(Path directory) {
        this(directory, "test-" + Long.toHexString(System.nanoTime()));
    }

    RaftTestCluster(Path directory, String name) {
        this.directory = directory;
        this.name = name;
    }

    List<InetSocketAddress> addresses() {
        return addresses;
    }

    String name() {
        return name;
    }

    TestMember start(String id) {
        return start(id, builder -> builder);
    }

    TestMember start(String id, UnaryOperator<RaftReplicatedLog.Builder> customizer) {
        InetSocketAddress address = ports.computeIfAbsent(id, key -> TestPorts.allocate());
        if (!addresses.contains(address)) {
            addresses.add(address);
        }
        RaftReplicatedLog.Builder builder =
                LoopbackRaftClusterConfig.builder(name, id, address, directory.resolve(id), addresses);
        RaftReplicatedLog log = customizer.apply(builder).build();
        CommandRecordingReplica replica = new CommandRecordingReplica();
        log.start(replica);
        TestMember node = new TestMember(id, log, replica);
        nodes.put(id, node);
        return node;
    }

    TestMember bootstrap(String id) {
        return bootstrap(id, builder -> builder);
    }

    /** Starts the first member of a new cluster and waits until it is the leader. */
    TestMember bootstrap(String id, UnaryOperator<RaftReplicatedLog.Builder> customizer) {
        TestMember node = start(id, builder -> customizer.apply(builder.bootstrap()));
        awaitUntil(node::isLeader);
        return node;
    }

    /** Starts a Raft cluster with the given voters. The first member bootstraps it and is returned. */
    TestMember startVoters(String... ids) throws Exception {
        TestMember first = bootstrap(ids[0]);
        for (int i = 1; i < ids.length; i++) {
            start(ids[i]);
            first.addVoter(ids[i]);
        }
        return first;
    }

    TestMember node(String id) {
        return Objects.requireNonNull(nodes.get(id));
    }

    TestMember leader() {
        awaitUntil(() -> nodes.values().stream().anyMatch(TestMember::isLeader));
        return nodes.values().stream()
                .filter(TestMember::isLeader)
                .max(Comparator.comparingLong(node -> node.log().status().term()))
                .orElseThrow();
    }

    void stop(String id) {
        Objects.requireNonNull(nodes.remove(id)).log().close();
    }

    /** Waits until all replicas have applied the same commands. */
    void awaitConvergence() {
        awaitUntil(() -> {
            var histories = nodes.values().stream().map(node -> node.replica().commands());
            return histories.distinct().count() == 1;
        });
    }

    static void awaitUntil(Callable<Boolean> condition) {
        await().atMost(TIMEOUT).until(condition);
    }

    /** Waits until the condition has held for two seconds without interruption. */
    static void awaitStable(Callable<Boolean> condition) {
        await().during(Duration.ofSeconds(2)).atMost(TIMEOUT).until(condition);
    }

    static <T> T get(CompletionStage<T> request) throws Exception {
        return request.toCompletableFuture().get(15, TimeUnit.SECONDS);
    }

    static ReplicatedLogException failure(CompletionStage<?> request) {
        return failure(request, 20);
    }

    static ReplicatedLogException failure(CompletionStage<?> request, int timeoutSeconds) {
        ExecutionException thrown = assertThrows(
                ExecutionException.class, () -> request.toCompletableFuture().get(timeoutSeconds, TimeUnit.SECONDS));
        return assertInstanceOf(ReplicatedLogException.class, thrown.getCause());
    }

    @Override
    public void close() {
        List.copyOf(nodes.keySet()).forEach(this::stop);
    }
}
