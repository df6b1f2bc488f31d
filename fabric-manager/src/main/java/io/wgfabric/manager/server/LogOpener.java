package io.wgfabric.manager.server;

import io.wgfabric.api.ClusterId;
import io.wgfabric.api.NodeId;
import io.wgfabric.core.log.ReplicatedLog;
import io.wgfabric.jgroups.JGroupsLog;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/** Opens the log of a manager. */
public interface LogOpener {
    /**
     * The system property for the number of applied entries after which a manager takes a snapshot, instead of the
     * usual 20,000. A tenth of them stays in the log. Low values cost disk traffic; they let tests see snapshots early.
     */
    String SNAPSHOT_ENTRIES = "fabric.snapshot.entries";

    /** The size of the log in bytes after which a snapshot is taken; the default of JGroupsLog. */
    long SNAPSHOT_BYTES = 32L << 20;

    /** The heartbeats that a leader sends within one election timeout. */
    int HEARTBEATS = 5;

    /**
     * @param epoch the cluster's epoch; managers of another one are not connected to
     * @param bind the address to listen at
     * @param advertised the address where the other managers reach it
     * @param first whether this is the first manager of a new cluster
     * @param managers the addresses where the other managers listen, as far as they are known
     * @param tls shows this manager's certificate, and admits managers alone
     * @param speakers returns the manager that a chain of certificates speaks for now
     * @param admits the managers that may speak to this one, by id, as the state has it now
     * @param sources the addresses from which managers may connect
     */
    record Place(
            ClusterId cluster,
            long epoch,
            NodeId self,
            InetSocketAddress bind,
            InetSocketAddress advertised,
            Path folder,
            boolean first,
            Supplier<List<InetSocketAddress>> managers,
            SSLContext tls,
            Function<X509Certificate[], Optional<String>> speakers,
            Predicate<String> admits,
            Predicate<InetAddress> sources) {}

    /** Opens a log, which is not started yet. */
    ReplicatedLog open(Place place);

    /** Opens the real log: Raft over JGroups. */
    static ReplicatedLog jgroups(Place place) {
        return build(builder(place), place);
    }

    /**
     * Returns the real replication with a fixed election timeout.
     *
     * @param election the time without a heartbeat after which a follower asks for votes; it waits up to twice as long.
     *     A leader sends five heartbeats in this time
     */
    static LogOpener jgroups(Duration election) {
        return place -> build(builder(place).timing(election, election.dividedBy(HEARTBEATS)), place);
    }

    private static JGroupsLog.Builder builder(Place place) {
        return JGroupsLog.builder()
                .cluster(place.cluster().text())
                .epoch(place.epoch())
                .self(place.self().text())
                .bind(place.bind())
                .advertise(place.advertised())
                .directory(place.folder())
                .members(place.managers())
                .tls(place.tls(), place.speakers())
                .allowedMembers(place.admits())
                .allowedSources(place.sources());
    }

    private static ReplicatedLog build(JGroupsLog.Builder builder, Place place) {
        Integer entries = Integer.getInteger(SNAPSHOT_ENTRIES);
        if (entries != null) {
            builder.snapshotEvery(entries, SNAPSHOT_BYTES, entries / 10);
        }
        return (place.first() ? builder.bootstrap() : builder).build();
    }
}
