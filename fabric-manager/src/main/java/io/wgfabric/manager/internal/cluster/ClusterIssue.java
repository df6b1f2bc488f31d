package io.wgfabric.manager.internal.cluster;

/**
 * A problem of the cluster that needs an operator's attention.
 *
 * @param check the name under which {@code fabric doctor} reports it, such as {@code policy}
 * @param critical whether something has stopped working, as opposed to being at risk
 * @param message what is wrong
 * @param remedy what to do; empty if the message says it
 */
public record ClusterIssue(String check, boolean critical, String message, String remedy) {}
