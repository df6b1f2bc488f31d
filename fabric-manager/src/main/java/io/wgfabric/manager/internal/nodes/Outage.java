package io.wgfabric.manager.internal.nodes;

import java.util.List;

/**
 * A feature that does not work because the node that provided it is gone.
 *
 * @param feature the kind of feature, such as {@code gateway}, {@code routes} or {@code policy}
 * @param problem what does not work
 * @param remedy how to repair it
 * @param certain whether the cluster still needs the feature; otherwise it may have been given up on purpose
 */
public record Outage(String feature, String problem, String remedy, boolean certain) {
    /**
     * A list of outages.
     *
     * @param outages at most 100 outages, the certain ones first
     */
    public record OutageList(List<Outage> outages) {}
}
