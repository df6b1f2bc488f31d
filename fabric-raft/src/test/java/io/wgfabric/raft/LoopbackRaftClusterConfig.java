package io.wgfabric.raft;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;

/** Configures the Raft members "a", "b" and "c" of one cluster on loopback ports. Member "a" bootstraps the cluster. */
public record LoopbackRaftClusterConfig(String cluster, List<InetSocketAddress> addresses) {
    public static LoopbackRaftClusterConfig allocate(String namePrefix) {
        List<InetSocketAddress> addresses = List.of(TestPorts.allocate(), TestPorts.allocate(), TestPorts.allocate());
        return new LoopbackRaftClusterConfig(namePrefix + "-" + Long.toHexString(System.nanoTime()), addresses);
    }

    /** Returns the unstarted log of a member that runs in this JVM. */
    public RaftReplicatedLog newLog(String id, Path directory) {
        return builder(id, directory).build();
    }

    RaftReplicatedLog.Builder builder(String id, Path directory) {
        RaftReplicatedLog.Builder builder = builder(cluster, id, address(id), directory.resolve(id), addresses);
        return id.equals("a") ? builder.bootstrap() : builder;
    }

    public RaftMemberProcess startProcess(String id, Path directory) throws IOException {
        return RaftMemberProcess.start(cluster, id, address(id), directory.resolve(id), id.equals("a"), addresses);
    }

    private InetSocketAddress address(String id) {
        return addresses.get(id.charAt(0) - 'a');
    }

    static RaftReplicatedLog.Builder builder(
            String cluster, String id, InetSocketAddress bind, Path directory, List<InetSocketAddress> addresses) {
        return RaftReplicatedLog.builder()
                .cluster(cluster)
                .self(id)
                .bind(bind)
                .directory(directory)
                .members(() -> addresses)
                .plaintext();
    }
}
