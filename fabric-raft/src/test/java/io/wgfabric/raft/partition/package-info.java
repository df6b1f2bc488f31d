/**
 * Network partition tests, in which members run in separate network namespaces and links are cut silently. As with an
 * unplugged cable, there is no RST, FIN or error. The Raft transport must detect this itself, and waiting for a silent
 * host must not block the others.
 *
 * <p>These tests treat the log as a black box. {@link io.wgfabric.raft.partition.ExhaustiveNetworkPartitionTest}
 * runs every partition pattern, and long partitions.
 */
@NullMarked
package io.wgfabric.raft.partition;

import org.jspecify.annotations.NullMarked;
