package io.wgfabric.core.internal.machine;

import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.protocol.internal.FeatureLevels;
import java.time.InstantSource;

/** Opens replicas that apply the commands of all features. */
public final class ReplicaFactory {
    private ReplicaFactory() {}

    /** Starts the log and returns once its stored entries are applied. Closing the replica closes the log. */
    public static FabricStateReplica open(ReplicatedLog log, InstantSource clock) {
        return open(log, clock, FeatureLevels.LATEST);
    }

    /** Opens a replica that supports feature levels up to {@code supportedLevel}. Tests use it to imitate another release. */
    public static FabricStateReplica open(ReplicatedLog log, InstantSource clock, int supportedLevel) {
        return FabricStateReplica.open(log, new FabricCommandProcessor(), clock, supportedLevel);
    }
}
