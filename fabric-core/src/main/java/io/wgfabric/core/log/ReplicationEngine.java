package io.wgfabric.core.log;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Supplier;

/**
 * An alternative to the built-in Raft engine for an embedded manager. Its members are a fixed list: all of them vote
 * from the start, before the cluster exists and before they have node IDs or certificates.
 */
public interface ReplicationEngine {

    /**
     * The configuration of one member's log.
     *
     * @param directory the directory that only the log uses; it exists when a log starts
     * @param self this member's ID, a key of {@code members}
     * @param members the replication address of every member by ID; unresolved
     * @param bind the local address on which to accept replication connections; unresolved
     * @param secret the secret that all members share
     */
    record Config(
            Path directory,
            String self,
            Map<String, InetSocketAddress> members,
            InetSocketAddress bind,
            String secret) {
        public Config {
            members = Map.copyOf(members);
        }

        @Override
        public String toString() {
            return "Config[" + self + "]";
        }
    }

    /** Returns the engine's name. It is stored in the data directory and compared between members. */
    String name();

    /**
     * Checks a configuration and returns a factory for logs that have not been started. Called once, before the manager
     * starts, and must not touch the directory. After a failed startup, the manager closes the log and creates another.
     *
     * @throws IllegalArgumentException if the engine cannot run with this configuration
     */
    Supplier<ReplicatedLog> configure(Config config);
}
