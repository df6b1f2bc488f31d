package io.wgfabric.jgroups.internal.raft;

import io.wgfabric.jgroups.internal.transport.TransportConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Predicate;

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
        Predicate<String> allowedMembers,
        Duration electionTimeout,
        long snapshotBytes) {}
