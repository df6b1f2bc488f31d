package io.wgfabric.manager.internal.cluster;

import io.wgfabric.api.common.Remedy;
import org.jspecify.annotations.Nullable;

/**
 * A problem of the cluster that needs an operator's attention.
 *
 * @param check the name under which {@code fabric doctor} reports it, such as {@code policy}
 * @param critical whether something has stopped working, as opposed to being at risk
 * @param message what is wrong
 * @param remedy what to do, in general words; empty if the message says it
 * @param remedyData the remedy as data; null if the words alone describe it
 */
public record ClusterIssue(
        String check,
        boolean critical,
        String message,
        String remedy,
        @Nullable Remedy remedyData) {
    public ClusterIssue(String check, boolean critical, String message, String remedy) {
        this(check, critical, message, remedy, null);
    }

    ClusterIssue withRemedyData(@Nullable Remedy data) {
        return new ClusterIssue(check, critical, message, remedy, data);
    }
}
