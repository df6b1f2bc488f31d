package io.wgfabric.manager.internal.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.util.concurrent.TimeUnit;

/**
 * What a manager counted during a period.
 *
 * @param joins the number of nodes that joined the cluster
 * @param departures the number of nodes that left, were removed or expired
 * @param rotations the number of completed key rotations
 * @param rotationMicros the total duration of those rotations, in microseconds
 * @param commits the number of commands that this manager submitted and applied
 * @param commitMicros the total latency of those commands, in microseconds
 * @param relayedBytes the bytes that this manager's relay forwarded
 * @param rejectedRequests the number of API requests that this manager rejected
 */
public record ManagerActivity(
        long joins,
        long departures,
        long rotations,
        long rotationMicros,
        long commits,
        long commitMicros,
        long relayedBytes,
        long rejectedRequests) {
    static final ManagerActivity NONE = new ManagerActivity(0, 0, 0, 0, 0, 0, 0, 0);

    /**
     * Returns the totals since a manager started.
     *
     * @throws io.micrometer.core.instrument.search.MeterNotFoundException if the registry is not a manager's
     */
    public static ManagerActivity totals(MeterRegistry registry) {
        Timer rotations =
                registry.get("fabric.key.rotation").tag("outcome", "completed").timer();
        Timer commits = registry.get("fabric.raft.commit.latency").timer();
        return new ManagerActivity(
                sum(registry, "fabric.node.joins"),
                sum(registry, "fabric.node.departures"),
                rotations.count(),
                (long) rotations.totalTime(TimeUnit.MICROSECONDS),
                commits.count(),
                (long) commits.totalTime(TimeUnit.MICROSECONDS),
                (long) registry.get("fabric.relay.forwarded.bytes")
                        .functionCounter()
                        .count(),
                sum(registry, "fabric.http.rejections"));
    }

    private static long sum(MeterRegistry registry, String name) {
        return (long) registry.get(name).counters().stream()
                .mapToDouble(Counter::count)
                .sum();
    }

    ManagerActivity plus(ManagerActivity other) {
        return add(1, other);
    }

    ManagerActivity minus(ManagerActivity other) {
        return add(-1, other);
    }

    private ManagerActivity add(int sign, ManagerActivity other) {
        return new ManagerActivity(
                joins + sign * other.joins,
                departures + sign * other.departures,
                rotations + sign * other.rotations,
                rotationMicros + sign * other.rotationMicros,
                commits + sign * other.commits,
                commitMicros + sign * other.commitMicros,
                relayedBytes + sign * other.relayedBytes,
                rejectedRequests + sign * other.rejectedRequests);
    }
}
