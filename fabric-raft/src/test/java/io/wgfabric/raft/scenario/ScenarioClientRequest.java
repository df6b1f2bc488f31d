package io.wgfabric.raft.scenario;

import org.jspecify.annotations.Nullable;

/** A simulated client's request to one Raft member in a scenario test, and its result. */
final class ScenarioClientRequest {
    private final String command;
    private boolean acknowledged;
    private @Nullable String rejectReason;

    ScenarioClientRequest(String command) {
        this.command = command;
    }

    String command() {
        return command;
    }

    boolean isAcknowledged() {
        return acknowledged;
    }

    boolean isDone() {
        return acknowledged || rejectReason != null;
    }

    void acknowledge() {
        acknowledged = true;
    }

    void reject(String reason) {
        rejectReason = reason;
    }

    @Override
    public String toString() {
        return command
                + (acknowledged ? " acknowledged" : rejectReason == null ? " pending" : " rejected: " + rejectReason);
    }
}
