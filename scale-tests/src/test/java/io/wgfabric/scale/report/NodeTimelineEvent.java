package io.wgfabric.scale.report;

import java.time.Duration;

/** An event on the report's timeline, such as a node joining. {@code elapsed} is the time since the run began. */
public record NodeTimelineEvent(Duration elapsed, EventType type, String node) {

    /**
     * The type of a node event. Milestones, which every node reaches, are plotted as cumulative curves; other events
     * are plotted as markers.
     */
    public enum EventType {
        STARTED("started", true),
        JOINED("joined", true),
        FIRST_HANDSHAKE("first handshake", true),
        FIRST_PING("first ping", true),
        KNOWN_TO_ALL("known to all nodes", true),
        KILLED("killed", false),
        RESTARTED("restarted", false),
        ROTATED("keys rotated", false),
        REVOKED("revoked", false),
        CHANGED("changed", false);

        private final String label;
        private final boolean milestone;

        EventType(String label, boolean milestone) {
            this.label = label;
            this.milestone = milestone;
        }

        String label() {
            return label;
        }

        boolean isMilestone() {
            return milestone;
        }
    }

    double seconds() {
        return elapsed.toNanos() / 1e9;
    }
}
