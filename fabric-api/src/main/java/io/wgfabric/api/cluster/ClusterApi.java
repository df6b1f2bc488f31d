package io.wgfabric.api.cluster;

import io.wgfabric.api.common.NodeName;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Reports on the cluster as a whole, and backs it up. See {@code Fabric} for the conventions. Thread-safe. */
public interface ClusterApi {
    /** Returns one manager's summary of the cluster. It needs no majority; see {@link ClusterStatus#stale}. */
    ClusterStatus status();

    /** Returns one manager's metrics in the text format of Prometheus. */
    String metrics();

    /** Returns one manager's activity in the last 1 minute to 24 hours, rounded up to a multiple of 15 minutes. */
    MetricsHistoryInfo metricsHistory(Duration period);

    /** Downloads an encrypted backup of the state. Close the stream. Needs the admin or the backup role. */
    InputStream backup();

    /** Corrects the cluster's recorded time, after you have fixed a manager's clock. Needs the admin role. */
    TimeCorrection resetTime();

    /**
     * The result of resetting the clock that all managers share.
     *
     * @param before the cluster's recorded time before the correction
     * @param now the cluster's recorded time after the correction
     * @param releasedEarly the nodes whose quarantine had expired because of the incorrect time
     */
    record TimeCorrection(Instant before, Instant now, List<NodeName> releasedEarly) {}

    /**
     * A manager's recent metrics, divided into 60 intervals of equal length.
     *
     * @param since the time of the oldest sample that the manager has
     * @param start the start of the first interval
     * @param end the end of the last interval, which is still in progress
     * @param stepSeconds the length of each interval
     * @param intervals the intervals for which the manager has samples, oldest first
     */
    record MetricsHistoryInfo(
            Instant since, Instant start, Instant end, long stepSeconds, List<MetricsInterval> intervals) {}

    /**
     * The metrics of one interval.
     *
     * @param start the start of the interval
     * @param online the number of nodes that were online when the most nodes were offline
     * @param offline the highest number of offline nodes, without devices
     * @param activity what the manager counted during the interval
     */
    record MetricsInterval(Instant start, int online, int offline, ManagerActivity activity) {}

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
    record ManagerActivity(
            long joins,
            long departures,
            long rotations,
            long rotationMicros,
            long commits,
            long commitMicros,
            long relayedBytes,
            long rejectedRequests) {
        public static final ManagerActivity NONE = new ManagerActivity(0, 0, 0, 0, 0, 0, 0, 0);

        public ManagerActivity plus(ManagerActivity other) {
            return add(1, other);
        }

        public ManagerActivity minus(ManagerActivity other) {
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
}
