package io.wgfabric.jgroups;

import static org.awaitility.Awaitility.await;

import io.wgfabric.core.log.RaftMemberStatus;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/** A test cluster of Raft members that run in this JVM on the loopback address. */
final class RaftTestCluster implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofSeconds(10);

    /**
     * The maximum wait for a JGroups membership view. JGroups learns addresses from its views, which can arrive long
     * after the Raft log on a busy machine.
     */
    static final Duration VIEW_TIMEOUT = Duration.ofMinutes(1);

    /** A running member of the test cluster. */
    record TestMember(String id, JGroupsLog log, RecordingReplica replica) {
        /**
         * Waits until a newly started member knows a leader. If its join request timed out, as on a busy machine, it
         * joins through a merge, and correctly reports no quorum until then.
         */
        private void awaitLeader() {
            if (log.status().leader() == null) {
                await().atMost(TIMEOUT).until(() -> log.status().leader() != null);
            }
        }

        String append(String command) throws Exception {
            awaitLeader();
            byte[] result = log.append(command.getBytes(StandardCharsets.UTF_8), TIMEOUT)
                    .toCompletableFuture()
                    .get(15, TimeUnit.SECONDS);
            return new String(result, StandardCharsets.UTF_8);
        }

        void addVoter(String member) throws Exception {
            log.addVoter(member, TIMEOUT).toCompletableFuture().get(15, TimeUnit.SECONDS);
        }

        void barrier() throws Exception {
            awaitLeader();
            log.barrier(TIMEOUT).toCompletableFuture().get(15, TimeUnit.SECONDS);
        }

        boolean isLeader() {
            return log.status().isLeader();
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

    TestMember start(String id, UnaryOperator<JGroupsLog.Builder> customizer) {
        InetSocketAddress address = ports.computeIfAbsent(id, key -> TestPorts.allocate());
        if (!addresses.contains(address)) {
            addresses.add(address);
        }
        JGroupsLog.Builder builder = JGroupsLog.builder()
                .cluster(name)
                .self(id)
                .bind(address)
                .directory(directory.resolve(id))
                .members(() -> addresses)
                .plaintext();
        JGroupsLog log = customizer.apply(builder).build();
        RecordingReplica replica = new RecordingReplica();
        log.start(replica);
        TestMember node = new TestMember(id, log, replica);
        nodes.put(id, node);
        return node;
    }

    /** Bootstraps the first member and waits until it is the leader. */
    TestMember bootstrap(String id) {
        TestMember node = start(id, JGroupsLog.Builder::bootstrap);
        await().atMost(TIMEOUT).until(node::isLeader);
        return node;
    }

    /** Bootstraps the first member, adds the others as voters and returns the first. */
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
        await().atMost(TIMEOUT).until(() -> nodes.values().stream().anyMatch(TestMember::isLeader));
        return nodes.values().stream()
                .filter(TestMember::isLeader)
                .max((a, b) ->
                        Long.compare(a.log().status().term(), b.log().status().term()))
                .orElseThrow();
    }

    void stop(String id) {
        TestMember node = remove(id);
        node.log().close();
    }

    TestMember remove(String id) {
        return Objects.requireNonNull(nodes.remove(id));
    }

    /** Waits until all replicas have applied the same commands. */
    void awaitConvergence() {
        await().atMost(TIMEOUT)
                .until(() -> nodes.values().stream()
                                .map(node -> node.replica().commands())
                                .distinct()
                                .count()
                        == 1);
    }

    static boolean hasRole(TestMember node, RaftMemberStatus.Role role) {
        return node.log().status().role() == role;
    }

    @Override
    public void close() {
        List.copyOf(nodes.keySet()).forEach(this::stop);
    }
}
