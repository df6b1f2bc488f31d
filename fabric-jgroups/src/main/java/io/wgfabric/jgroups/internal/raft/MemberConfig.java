package io.wgfabric.jgroups.internal.raft;

import io.wgfabric.core.internal.log.MemberAccess;
import io.wgfabric.jgroups.internal.transport.TransportConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Function;

/**
 * The settings of a Raft member. {@link io.wgfabric.jgroups.internal.JGroupsReplicatedLog.Builder} describes each of them.
 *
 * @param snapshotBytes the size of the entries between two snapshots
 */
public record MemberConfig(
        Path directory,
        String cluster,
        String name,
        TransportConfig transport,
        Function<String, MemberAccess> memberAccess,
        Duration electionTimeout,
        long snapshotBytes) {

    boolean isAllowed(String member) {
        return memberAccess.apply(member) == MemberAccess.ALLOWED;
    }
}
