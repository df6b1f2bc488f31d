package io.wgfabric.core.log;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Map;

/**
 * An alternative to the built-in Raft engine for an embedded manager. Its members are a fixed list: all of them vote
 * from the start, before the cluster exists and before they have node IDs or certificates.
 */
public interface ReplicationEngine {

    /**
     * The configuration of one member's log.
     *
     * @param directory an existing directory that only the log uses
     * @param self this member's ID, a key of {@code members}
     * @param members the replication address of every member by ID. Host names are not resolved yet
     * @param bind the local address on which to accept replication connections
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
     * Creates a log without starting it. Called again after a failed startup, once the previous log has been closed.
     *
     * @throws IllegalArgumentException if the engine cannot run with this configuration
     */
    ReplicatedLog open(Config config);
}
