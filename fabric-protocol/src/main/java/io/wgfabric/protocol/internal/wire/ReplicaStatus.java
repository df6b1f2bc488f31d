package io.wgfabric.protocol.internal.wire;

/**
 * The progress of a node's announcement or withdrawal of a service.
 *
 * @param eligible whether the service exists and the node has its tag
 * @param listed whether the cluster state lists the node as a replica
 * @param applied whether the online nodes that may know of this one have confirmed their current netmaps. Always false
 *     in a cluster that is so large that its nodes delay their confirmations
 */
public record ReplicaStatus(boolean eligible, boolean listed, boolean applied) {}
