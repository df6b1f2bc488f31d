package io.wgfabric.jgroups;

import io.wgfabric.core.log.ReplicatedLog;
import io.wgfabric.core.log.ReplicationEngine;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jgroups.JChannel;

/**
 * Runs an embedded manager on a {@link JGroupsReplicatedLog}. The Raft ID of each member is its {@code HOST:PORT} in the
 * manager's member list. Immutable.
 *
 * <pre>{@code
 * EmbeddedManager manager = EmbeddedManager.builder(directory, members, secret)
 *         .engine(JGroupsEngine.tcp())
 *         .start();
 * }</pre>
 */
public final class JGroupsEngine implements ReplicationEngine {
    /** The system property that overrides the default of {@link JGroupsReplicatedLog.Builder#snapshotEvery}. */
    public static final String SNAPSHOT_BYTES_PROPERTY = "fabric.snapshot.bytes";

    private final BiConsumer<JGroupsReplicatedLog.Builder, Config> options;

    private JGroupsEngine(BiConsumer<JGroupsReplicatedLog.Builder, Config> options) {
        this.options = options;
    }

    /**
     * Replicates over TCP on the manager's replication port, with mutual TLS derived from the members' secret. Every
     * member needs its own host name or address.
     */
    public static JGroupsEngine tcp() {
        return new JGroupsEngine((builder, config) -> {
            if (Set.copyOf(config.members().values()).size() != config.members().size()) {
                throw new IllegalArgumentException(
                        "the members " + config.members().keySet()
                                + " would share a replication port; give each its own host name or address");
            }
            builder.onTcp(config.bind(), config.members(), config.secret());
        });
    }

    /**
     * Replicates on a {@code FORK} of the application's channel. Connect the channel after the manager's builder has
     * returned from {@code start()}, and close it after the manager. {@link JGroupsReplicatedLog.Builder#onChannel}
     * lists the requirements on its stack.
     */
    public static JGroupsEngine onChannel(JChannel channel) {
        return new JGroupsEngine((builder, config) -> builder.onChannel(channel));
    }

    /**
     * Replicates on a channel created from an XML stack; see {@link JGroupsReplicatedLog.Builder#onStack}.
     *
     * @param xml a class path resource or a file name
     */
    public static JGroupsEngine onStack(String xml) {
        return new JGroupsEngine((builder, config) -> builder.onStack(xml));
    }

    /** Returns a copy that accepts a stack without mutual TLS; see {@link JGroupsReplicatedLog.Builder#trustTransport}. */
    public JGroupsEngine trustTransport() {
        return new JGroupsEngine(options.andThen((builder, config) -> builder.trustTransport()));
    }

    @Override
    public String name() {
        return "jgroups-raft";
    }

    @Override
    public Supplier<ReplicatedLog> configure(Config config) {
        JGroupsReplicatedLog.Builder builder = JGroupsReplicatedLog.builder(
                config.directory(), config.self(), List.copyOf(config.members().keySet()));
        options.accept(builder, config);
        Long snapshotBytes = Long.getLong(SNAPSHOT_BYTES_PROPERTY);
        if (snapshotBytes != null) {
            builder.snapshotEvery(snapshotBytes);
        }
        // Building validates the members and prepares an application's channel, which must precede its connection.
        builder.build().close();
        return builder::build;
    }
}
