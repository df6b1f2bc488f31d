package io.wgfabric.simulation;

import io.wgfabric.api.net.Address;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.JoinToken;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.containers.ContainerNetwork;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import tools.jackson.databind.JsonNode;

/**
 * A throwaway cluster of real processes on this host, for tests that kill, pause, partition and add nodes.
 *
 * <pre>{@code
 * try (FabricCluster cluster = FabricCluster.of(3, 2).start()) {
 *     cluster.leader().kill();
 *     FabricNode peer = cluster.addPeer();
 *     assertTrue(cluster.awaitMesh().isComplete());
 * }
 * }</pre>
 *
 * <p>This class is thread-safe. Its methods block, and throw {@link TestClusterException} if an operation fails or
 * takes longer than three minutes.
 */
public final class FabricCluster implements AutoCloseable {
    /** The environment in which the nodes run. */
    public enum Engine {
        /** Docker containers, using the images built by {@code deploy/images/build}. */
        DOCKER,
        /** Linux network namespaces. Requires root. */
        NETNS,
        /** Runs each node as a local process on a loopback address. Only for tunnel-less or embedded managers. */
        PROCESS
    }

    /** Configures and starts a {@link FabricCluster}. Not thread-safe. */
    public static final class Builder {
        private final ClusterDriver.Builder options;

        private Builder(ClusterDriver.Builder options) {
            this.options = options;
        }

        /**
         * Selects where the nodes run. The default is {@link Engine#DOCKER}. The others need either {@code
         * io.wgfabric:fabric-cli} on the class path or {@link #withLauncher}.
         */
        public Builder withEngine(Engine engine) {
            options.withEngine(engine);
            return this;
        }

        /** Starts the nodes with an installed {@code fabric} command. Not supported for containers. */
        public Builder withLauncher(Path command) {
            options.withLauncher(command);
            return this;
        }

        /** Sets the privileges of the containers. The default is {@link ContainerPrivilege#NET_ADMIN}. */
        public Builder withPrivilege(ContainerPrivilege privilege) {
            options.withPrivilege(privilege);
            return this;
        }

        /** Sets the tag of the manager and agent images. The default is the version of this library. */
        public Builder withImageTag(String tag) {
            options.withImageTag(tag);
            return this;
        }

        /**
         * Replaces each manager with an application from this JVM's class path. It must serve an {@code
         * EmbeddedManager} on port 7443, with the data directory in {@code FABRIC_DATA} and the node name in {@code
         * FABRIC_NAME}.
         *
         * @param readyMessage the text that the application prints when it is ready
         * @param environment returns the application's environment variables, given the addresses of all instances
         */
        public Builder withEmbeddedApp(
                String readyMessage, Class<?> mainClass, Function<List<Address>, Map<String, String>> environment) {
            options.withEmbeddedApp(readyMessage, mainClass, environment);
            return this;
        }

        /**
         * Replaces the JVM options, which by default favor a fast start and limit the heap to 192 MiB. In containers,
         * they apply only to an embedding application.
         */
        public Builder withJvmOptions(List<String> jvmOptions) {
            options.withJvmOptions(jvmOptions);
            return this;
        }

        /** Sets a listener for progress messages. It is called from multiple threads. */
        public Builder withProgressListener(Consumer<String> listener) {
            options.withProgressListener(listener);
            return this;
        }

        /** Sets the directory for node logs. The default is {@code target/logs}. */
        public Builder withLogDirectory(Path directory) {
            options.withLogDirectory(directory);
            return this;
        }

        /** Starts the managers sequentially, then the peers in parallel. Removes the cluster if startup fails. */
        public FabricCluster start() {
            return new FabricCluster(options.start());
        }
    }

    private final ClusterDriver driver;

    private FabricCluster(ClusterDriver driver) {
        this.driver = driver;
    }

    /**
     * Returns a builder for a cluster of the given initial size.
     *
     * @throws IllegalArgumentException unless there are 1 to 7 managers and at most 208 nodes
     */
    public static Builder of(int managers, int peers) {
        return new Builder(ClusterDriver.of(managers, peers));
    }

    /**
     * Skips the calling test if Docker or the images are unavailable. With {@code -Dfabric.engine=required}, fails it
     * instead.
     */
    public static void assumeDockerAvailable() {
        ClusterDriver.unavailableReason().ifPresent(ContainerNetwork::skipTest);
    }

    /** Returns all managers, including stopped ones. */
    public List<FabricNode> managers() {
        return wrap(driver.managers());
    }

    /** Returns all peers, including stopped ones. */
    public List<FabricNode> peers() {
        return wrap(driver.peers());
    }

    /** Returns the node with the given {@linkplain FabricNode#name name}. */
    public FabricNode node(String name) {
        return new FabricNode(driver.node(name));
    }

    /** Returns the Raft leader, waiting for an election if necessary. */
    public FabricNode leader() {
        return new FabricNode(driver.leader());
    }

    /** Adds a manager and waits until it is ready. */
    public FabricNode addManager() {
        return new FabricNode(driver.addManager());
    }

    /** Adds a peer and waits until it is ready. */
    public FabricNode addPeer() {
        return new FabricNode(driver.addPeer());
    }

    /** Adds a peer that joins with the given secret join token. Throws if the join is rejected. */
    public FabricNode addPeer(String token) {
        return new FabricNode(driver.addPeer(new JoinToken("", token)));
    }

    /** Adds peers concurrently and waits until all are ready. */
    public List<FabricNode> addPeers(int count) {
        return wrap(driver.addPeers(count));
    }

    /** Restarts killed nodes together. Managers that lost their quorum cannot become ready one at a time. */
    public void restart(List<FabricNode> nodes) {
        driver.restart(nodes.stream().map(FabricNode::driver).toList());
    }

    /** Removes a node from the cluster and waits for its process to exit. */
    public void remove(FabricNode node) {
        driver.remove(node.driver());
    }

    /** Rotates a node's WireGuard keys and waits until all nodes use only the new keys. */
    public void rotateKeys(FabricNode node) {
        driver.rotateKeys(node.driver());
    }

    /** Runs a {@code fabric} command on a manager and returns its JSON output. Retries on each in turn for 90 s. */
    public JsonNode runCliJson(String... arguments) {
        return driver.runCliJson(arguments);
    }

    /**
     * Waits until all running nodes can ping each other. Every pair is pinged at least once, however long that takes.
     * Pairs that do not answer are retried until 90 s plus 3 s per node have passed; the result is then incomplete.
     */
    public MeshReachability awaitMesh() {
        return driver.awaitMesh();
    }

    /** Returns the directory that contains the node logs. Container logs are written only by {@link #close}. */
    public Path logDirectory() {
        return driver.logDirectory();
    }

    /** Stops the cluster, and removes all its resources except the logs. */
    @Override
    public void close() {
        driver.close();
    }

    private static List<FabricNode> wrap(List<NodeDriver> nodes) {
        return nodes.stream().map(FabricNode::new).toList();
    }
}
