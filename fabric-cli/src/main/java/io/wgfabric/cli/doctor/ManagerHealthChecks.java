package io.wgfabric.cli.doctor;

import static io.wgfabric.cli.doctor.DiagnosticResult.failed;
import static io.wgfabric.cli.doctor.DiagnosticResult.ok;
import static io.wgfabric.cli.doctor.DiagnosticResult.warning;
import static io.wgfabric.cli.output.CountFormat.pluralize;

import io.wgfabric.api.FabricException;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.cluster.ClusterStatus;
import io.wgfabric.api.cluster.ClusterStatus.ClusterTimeInfo;
import io.wgfabric.api.cluster.ClusterStatus.ManagerInfo;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.cli.support.CliFabric;
import io.wgfabric.core.internal.presence.ClusterClock;
import io.wgfabric.manager.internal.cluster.ClusterIssueChecks;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Diagnostic checks of the managers' reported status. They also compare the managers with each other, and have no side
 * effects.
 */
final class ManagerHealthChecks {
    /**
     * The clock skew between this host and a manager that triggers a warning. Such skew can make join tokens appear to
     * expire early.
     */
    static final Duration CLOCK_SKEW_WARNING = Duration.ofSeconds(30);

    /** The maximum tolerated clock skew. With more skew, a newly issued certificate appears not yet valid. */
    static final Duration CLOCK_SKEW_LIMIT = Duration.ofMinutes(5);

    private static final String STATE_CHECK = "state";
    private static final int DIGEST_PREFIX_LENGTH = 12;

    private ManagerHealthChecks() {}

    /**
     * The result of probing one manager.
     *
     * @param address the address that was queried, as {@code HOST:PORT}
     * @param clockOffset how far its clock is ahead of the local clock, negative if behind; null if unknown
     * @param status its response to {@code /v1/status}; null if there was none
     * @param error why there is no status
     */
    record ManagerReport(
            String address,
            @Nullable Duration clockOffset,
            @Nullable ClusterStatus status,
            @Nullable FabricException error) {
        String name() {
            return status == null ? address : status.manager().name().text();
        }

        boolean isUnreachable() {
            return error != null && CliFabric.slug(error).equals("unreachable");
        }

        /** Returns why the manager could not be queried, if more is known than that it is silent. */
        @Nullable String connectProblem() {
            return error != null
                            && error.getCause() instanceof ControlPlaneException cause
                            && cause.hadNoEffect()
                            && !cause.isUnexplained()
                    ? cause.getMessage()
                    : null;
        }

        StateVersion stateVersion() {
            return status == null
                    ? new StateVersion(0, 0)
                    : new StateVersion(status.epoch(), status.revision().number());
        }

        String digest() {
            return status == null ? "" : Objects.requireNonNullElse(status.digest(), "");
        }

        /** Returns the state version at which the manager computed its state digest. */
        StateVersion digestVersion() {
            return status == null || status.digestRevision() == null
                    ? stateVersion()
                    : new StateVersion(status.epoch(), status.digestRevision().number());
        }
    }

    /**
     * A version of the replicated state. Versions are ordered by epoch, which counts disaster recoveries, and then by
     * revision.
     */
    record StateVersion(long epoch, long revision) implements Comparable<StateVersion> {
        @Override
        public int compareTo(StateVersion other) {
            int byEpoch = Long.compare(epoch, other.epoch);
            return byEpoch == 0 ? Long.compare(revision, other.revision) : byEpoch;
        }
    }

    static DiagnosticResult checkReachability(ManagerReport report) {
        FabricException error = report.error();
        if (error == null) {
            return ok("manager", report.name() + " is reachable at " + report.address());
        }
        if (error.type() == ProblemType.NODE_QUARANTINED || error.type() == ProblemType.NODE_EXPIRED) {
            return ok("manager", report.address() + " is reachable");
        }
        if (error.isRejection()) {
            return failed("manager", report.address() + " rejected the request", String.valueOf(error.getMessage()));
        }
        if (CliFabric.slug(error).equals("untrusted") && report.clockOffset() != null) {
            // A manager that reported its time has proved that it belongs to the cluster.
            if (report.clockOffset().abs().compareTo(CLOCK_SKEW_LIMIT) < 0) {
                String message = "the certificate of manager " + report.address()
                        + " is expired or not yet valid, and clock skew is not the cause";
                return failed("manager", message, "restart that manager to renew the certificate");
            }
            String message = "the certificate of manager " + report.address()
                    + " is expired or not yet valid according to this host's clock";
            return failed("manager", message, "enable NTP on this host and on the managers");
        }
        if (CliFabric.slug(error).equals("untrusted")) {
            String message =
                    "cannot verify that " + report.address() + " belongs to this cluster (" + error.getMessage() + ")";
            return failed("manager", message, "check which process is listening on " + report.address());
        }
        String problem = report.connectProblem();
        if (problem != null) {
            return failed("manager", "no response from " + report.address(), problem);
        }
        String remedy = "start the manager at " + report.address() + " or check its firewall";
        return failed("manager", "no response from " + report.address(), remedy);
    }

    static DiagnosticResult checkClock(ManagerReport report) {
        Duration clockOffset = report.clockOffset();
        if (clockOffset == null) {
            return warning(
                    "clock", report.name() + " did not report its time", "compare the clocks manually with 'date'");
        }
        Duration skew = clockOffset.abs();
        if (skew.compareTo(CLOCK_SKEW_WARNING) < 0) {
            return ok("clock", "in sync with " + report.name());
        }
        String message = "this host's clock is " + formatSkew(skew)
                + (clockOffset.isNegative() ? " ahead of " : " behind ") + report.name();
        if (skew.compareTo(CLOCK_SKEW_LIMIT) < 0) {
            String remedy = "sync both clocks with NTP; certificates will be rejected if the skew reaches 5 minutes";
            return warning("clock", message, remedy);
        }
        return failed(
                "clock",
                message,
                "sync both clocks with NTP; certificates are rejected at a skew of 5 minutes or more");
    }

    static List<DiagnosticResult> checkClusterTime(List<ManagerReport> reports) {
        List<DiagnosticResult> findings = new ArrayList<>();
        Duration clusterLead = Duration.ZERO;
        for (ManagerReport report : reports) {
            ClusterTimeInfo time =
                    report.status() == null ? null : report.status().time();
            if (time == null) {
                continue;
            }
            Duration offset = Duration.ofMillis(Objects.requireNonNullElse(time.offsetMillis(), 0L));
            if (offset.abs().compareTo(ClusterClock.MAX_SKEW) > 0) {
                String direction = offset.isNegative() ? " behind" : " ahead of";
                String message = "the clock of " + report.name() + " is " + formatSkew(offset.abs()) + direction
                        + " the other managers";
                findings.add(failed("clock", message, "sync the clock of " + report.name() + " with NTP"));
            }
            if (time.clusterTime() != null) {
                Duration lead = Duration.between(time.clusterTime(), time.stateTime());
                clusterLead = lead.compareTo(clusterLead) > 0 ? lead : clusterLead;
            }
        }
        if (clusterLead.compareTo(ClusterClock.MAX_SKEW) > 0) {
            String message = "the cluster's internal clock is " + formatSkew(clusterLead)
                    + " ahead of the managers' system clocks";
            String remedy = "check the managers' system clocks; if they are correct, reset the cluster's clock"
                    + " with 'fabric time set'";
            findings.add(failed("time", message, remedy));
        }
        return findings;
    }

    static List<DiagnosticResult> checkLogExport(List<ManagerReport> reports) {
        return reports.stream()
                .flatMap(report -> Stream.ofNullable(report.status()))
                .flatMap(ClusterIssueChecks::logExport)
                .map(DiagnosticResult::of)
                .toList();
    }

    /** Reports the problems of the access policy, as seen by the manager with the newest state. */
    static List<DiagnosticResult> checkPolicy(List<ManagerReport> reports) {
        return reports.stream()
                .max(Comparator.comparing(ManagerReport::stateVersion))
                .map(ManagerReport::status)
                .stream()
                .flatMap(ClusterIssueChecks::policy)
                .map(DiagnosticResult::of)
                .toList();
    }

    static List<DiagnosticResult> checkVersions(List<ManagerReport> reports) {
        SortedMap<String, List<String>> byVersion = new TreeMap<>();
        for (ManagerReport report : reports) {
            if (report.status() != null) {
                byVersion
                        .computeIfAbsent(report.status().version(), key -> new ArrayList<>())
                        .add(report.name());
            }
        }
        return ClusterIssueChecks.versions(byVersion).map(DiagnosticResult::of).toList();
    }

    private static String formatSkew(Duration skew) {
        long seconds = skew.toSeconds();
        return seconds < 600 ? seconds + " s" : seconds < 36_000 ? seconds / 60 + " min" : seconds / 3_600 + " h";
    }

    static List<DiagnosticResult> checkState(List<ManagerReport> reports) {
        List<ManagerReport> responding =
                reports.stream().filter(report -> report.status() != null).toList();
        if (responding.isEmpty()) {
            return List.of();
        }
        List<DiagnosticResult> findings = new ArrayList<>();
        if (responding.stream().noneMatch(report -> knowsLeader(report.status()))) {
            String remedy = "start enough managers for a quorum and open 7800/tcp between them";
            findings.add(failed(STATE_CHECK, "the cluster has no leader and cannot commit changes", remedy));
        }
        findings.addAll(checkDigests(responding));
        return List.copyOf(findings);
    }

    /** Warns of a cluster with exactly two voters, and of missing connections between running managers. */
    static List<DiagnosticResult> checkReplication(List<ManagerReport> reports) {
        List<ClusterStatus> statuses = reports.stream()
                .map(ManagerReport::status)
                .filter(Objects::nonNull)
                .toList();
        List<DiagnosticResult> findings = new ArrayList<>();
        statuses.stream()
                .flatMap(ClusterIssueChecks::quorum)
                .limit(1)
                .map(DiagnosticResult::of)
                .forEach(findings::add);
        Set<NodeId> responding =
                statuses.stream().map(status -> status.manager().id()).collect(Collectors.toSet());
        for (ClusterStatus status : statuses) {
            for (ManagerInfo other : status.managers()) {
                if (other.lacksConnection() && responding.contains(other.id())) {
                    findings.add(warning(
                            "replication",
                            status.manager().name() + " has no connection to " + other.name()
                                    + ", although both are running",
                            "open 7800/tcp between them, and read their logs"));
                }
            }
        }
        return findings;
    }

    private static boolean knowsLeader(@Nullable ClusterStatus status) {
        return status != null && status.leader() != null;
    }

    private static List<DiagnosticResult> checkDigests(List<ManagerReport> responding) {
        SortedMap<StateVersion, List<ManagerReport>> byStateVersion =
                groupBy(ManagerReport::stateVersion, responding.stream());
        List<DiagnosticResult> findings = new ArrayList<>();
        SortedMap<StateVersion, List<ManagerReport>> comparable = groupBy(
                ManagerReport::digestVersion,
                responding.stream().filter(report -> !report.digest().isEmpty()));
        for (Map.Entry<StateVersion, List<ManagerReport>> group : comparable.entrySet()) {
            if (group.getValue().stream().map(ManagerReport::digest).distinct().count() > 1) {
                String digests = group.getValue().stream()
                        .map(report -> report.name() + " has " + abbreviate(report.digest()))
                        .collect(Collectors.joining(", "));
                String message = "the managers have different data at revision "
                        + group.getKey().revision() + "; checksums: " + digests;
                findings.add(failed(
                        STATE_CHECK,
                        message,
                        "keep every data directory, and replace only a manager that a majority "
                                + "contradicts (see docs/runbook/manager-recovery.md)"));
            }
        }
        StateVersion newest = byStateVersion.lastKey();
        for (Map.Entry<StateVersion, List<ManagerReport>> group :
                byStateVersion.headMap(newest).entrySet()) {
            String names = group.getValue().stream().map(ManagerReport::name).collect(Collectors.joining(", "));
            String message = "replication is lagging on " + names + ": only at revision "
                    + group.getKey().revision() + " of " + newest.revision();
            findings.add(warning(STATE_CHECK, message, "restart the lagging manager if it does not catch up"));
        }
        if (findings.isEmpty()) {
            String digest = abbreviate(responding.get(0).digest());
            String managers = pluralize(responding.size(), "manager");
            findings.add(ok(STATE_CHECK, "revision " + newest.revision() + ", digest " + digest + " on " + managers));
        }
        return findings;
    }

    private static SortedMap<StateVersion, List<ManagerReport>> groupBy(
            Function<ManagerReport, StateVersion> classifier, Stream<ManagerReport> reports) {
        return reports.collect(Collectors.groupingBy(classifier, TreeMap::new, Collectors.toList()));
    }

    private static String abbreviate(String digest) {
        return digest.length() > DIGEST_PREFIX_LENGTH ? digest.substring(0, DIGEST_PREFIX_LENGTH) : digest;
    }

    static DiagnosticResult checkNodeStatus(NodeInfo node, String startCommand) {
        String name = node.name().text();
        String cause = node.lifecycle().cause();
        return switch (node.lifecycle().status()) {
            case "online" ->
                cause.startsWith(Heartbeat.CLONED_PREFIX)
                        ? failed("node", name + " " + cause.split(": ", 2)[0], cause.split(": ", 2)[1])
                        : ok("node", name + " is online");
            case "pending" -> warning("node", name + " is pending approval", "fabric node approve " + name);
            case "expired" -> NodeHealthChecks.expired(name, cause, /* isDevice= */ false);
            case "quarantined" -> NodeHealthChecks.quarantined(name, cause);
            case "suspect" -> warning("node", name + " has missed recent heartbeats", "check the node's log");
            default ->
                NodeHealthChecks.tunnelFailure(node)
                        .orElseGet(() -> failed(
                                "node",
                                "the managers receive no heartbeats from " + name,
                                "start it: " + startCommand));
        };
    }

    static DiagnosticResult unreachableThroughVpn(ManagerReport report, String tunnel) {
        String message = "no response from manager " + report.address() + "; another VPN on interface " + tunnel
                + " may be blocking the connection";
        String remedy = "configure the VPN on interface " + tunnel
                + " to allow traffic to the managers, or exclude the managers' addresses from its routes";
        return failed("manager", message, remedy);
    }
}
