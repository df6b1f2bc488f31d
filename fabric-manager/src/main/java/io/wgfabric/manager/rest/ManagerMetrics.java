package io.wgfabric.manager.rest;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.wgfabric.api.Cluster;
import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.manager.rest.routing.ProblemDetails;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntSupplier;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/** The Prometheus metrics of a manager. No label value is controlled by callers. Thread-safe. */
final class ManagerMetrics implements AutoCloseable {
    private static final Duration[] BUCKETS = {
        Duration.ofMillis(10),
        Duration.ofMillis(50),
        Duration.ofMillis(200),
        Duration.ofSeconds(1),
        Duration.ofSeconds(5)
    };

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final JvmGcMetrics gcMetrics = new JvmGcMetrics();
    private final RestApiContext context;
    private final Timer joinLatency;
    private final Timer fanOut;
    private final LongAdder acceptedJoins = new LongAdder();
    private final LongAdder rejectedJoins = new LongAdder();
    private final LongAdder droppedConnections = new LongAdder();
    private final Map<String, Counter> rejections = new ConcurrentHashMap<>();
    private final Map<String, AtomicInteger> nodeCounts = new ConcurrentHashMap<>();

    ManagerMetrics(RestApiContext context, IntSupplier watchers) {
        this.context = context;
        // These names violate the Prometheus conventions, and the standard exporters provide the same values.
        registry.config()
                .meterFilter(MeterFilter.denyNameStartsWith("system.cpu.count"))
                .meterFilter(MeterFilter.denyNameStartsWith("process.cpu.time"));
        joinLatency = Timer.builder("fabric.join")
                .description("Latency of join requests, including rejected ones")
                .publishPercentileHistogram()
                .register(registry);
        FunctionCounter.builder("fabric.joins", acceptedJoins, LongAdder::sum)
                .description("Number of join requests by outcome")
                .tag("outcome", "accepted")
                .register(registry);
        FunctionCounter.builder("fabric.joins", rejectedJoins, LongAdder::sum)
                .description("Number of join requests by outcome")
                .tag("outcome", "rejected")
                .register(registry);
        gauge(
                "fabric.revision",
                "Current revision of the replicated state",
                c -> c.fabric().view().revision().number());
        gauge(
                "fabric.tokens",
                "Number of join tokens in the replicated state",
                c -> c.fabric().view().tokens().size());
        FunctionCounter.builder(
                        "fabric.replication.rejections",
                        context,
                        c -> c.fabric().log().rejectedMessageCount())
                .description("Number of replication messages dropped because the sender was not authorized")
                .register(registry);
        gauge(
                "fabric.audit.rejections.pending",
                "Number of groups of rejected requests (by subject, reason"
                        + " and source address) not yet written to the audit log",
                c -> c.refusals().pendingCount());
        FunctionCounter.builder("fabric.netmap.drifts", context, c -> c.drift().count())
                .description("Number of times a node's netmap stayed out of date for too long")
                .register(registry);
        FunctionCounter.builder(
                        "fabric.netmap.rejections", context, c -> c.drift().rejectedCount())
                .description("Number of netmaps that nodes reported to this manager as rejected")
                .register(registry);
        FunctionCounter.builder(
                        "fabric.netmap.signatures",
                        context,
                        c -> c.keyring().signer().signatureCount())
                .description("Number of netmaps and deltas that this manager signed with the active key")
                .register(registry);
        gauge(
                "fabric.clock.offset.seconds",
                "Seconds by which this manager's clock is ahead of the other managers' clocks",
                c -> c.fabric().clock().skew().map(StatusResource::toSeconds).orElse(0.0));
        gauge(
                "fabric.state.time.skew.seconds",
                "Seconds by which the time in the cluster state is ahead of the managers' clocks",
                c -> {
                    Instant clusterTime = c.fabric().clock().clusterTime().orElse(null);
                    return StatusResource.toSeconds(
                            StatusResource.stateTimeSkew(c.fabric().view(), clusterTime));
                });
        gauge(
                "fabric.nodes.unfiltered",
                "Number of nodes that do not enforce the access policy",
                c -> c.fabric().view().cluster().flatMap(Cluster::accessPolicy).isEmpty()
                        ? 0
                        : countUnfilteredNodes(c));
        gauge("fabric.raft.term", "Current Raft term", c -> logStatus(c).term());
        gauge(
                "fabric.raft.leader",
                "1 if this manager is the Raft leader, otherwise 0",
                c -> logStatus(c).isLeader() ? 1 : 0);
        gauge(
                "fabric.raft.leader.known",
                "1 if this manager knows the current Raft leader, otherwise 0",
                c -> logStatus(c).leader() == null ? 0 : 1);
        gauge(
                "fabric.raft.voters",
                "Number of voting managers",
                c -> logStatus(c).voters().size());
        gauge(
                "fabric.raft.voters.connected",
                "Number of voting managers connected to this manager, including itself",
                c -> logStatus(c).voters().stream()
                        .filter(logStatus(c).connected()::contains)
                        .count());
        gauge(
                "fabric.raft.commit.index",
                "Index of the last committed Raft log entry",
                c -> logStatus(c).commitIndex());
        gauge(
                "fabric.raft.applied.index",
                "Index of the last applied Raft log entry",
                c -> logStatus(c).appliedIndex());
        gauge(
                "fabric.raft.snapshot.bytes",
                "Size of the latest Raft snapshot on this manager's disk",
                c -> c.fabric().log().snapshotBytes());
        context.fabric().log().setMetricsListener(new RaftLogMetrics(registry));
        fanOut = Timer.builder("fabric.netmap.delivery")
                .description("Time from publishing a netmap update until it is fully sent to a node")
                .serviceLevelObjectives(BUCKETS)
                .register(registry);
        ProblemDetails.slugs().forEach(this::rejectionCounter);
        Gauge.builder("fabric.watch.streams", watchers::getAsInt)
                .description("Number of open watch streams")
                .register(registry);
        FunctionCounter.builder("fabric.connections.dropped", droppedConnections, LongAdder::sum)
                .description("Number of connections closed for exceeding a timeout or connection limit")
                .register(registry);
        for (String status :
                StatusResource.countByStatus(context, context.fabric().view()).keySet()) {
            if (!status.equals("total")) {
                AtomicInteger count = nodeCounts.computeIfAbsent(status, key -> new AtomicInteger());
                Gauge.builder("fabric.nodes", count, AtomicInteger::get)
                        .tag("status", status)
                        .description("Number of nodes by status")
                        .register(registry);
            }
        }
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new UptimeMetrics().bindTo(registry);
        gcMetrics.bindTo(registry);
    }

    private void gauge(String name, String description, ToDoubleFunction<RestApiContext> value) {
        Gauge.builder(name, context, value).description(description).register(registry);
    }

    private static long countUnfilteredNodes(RestApiContext context) {
        return context.fabric().view().nodes().stream()
                .flatMap(node -> context.presence().last(node.id()).stream())
                .filter(last -> last.heartbeat().open() != null)
                .count();
    }

    private static RaftMemberStatus logStatus(RestApiContext context) {
        return context.fabric().log().status();
    }

    void recordJoin(@Nullable Throwable failure, long nanos) {
        joinLatency.record(nanos, TimeUnit.NANOSECONDS);
        (failure == null ? acceptedJoins : rejectedJoins).increment();
    }

    /**
     * Registers the gauge of unauthenticated connections.
     *
     * @param count supplies the number of unauthenticated connections
     */
    void registerUnauthenticatedGauge(IntSupplier count) {
        Gauge.builder("fabric.connections.unauthenticated", count::getAsInt)
                .description("Number of open unauthenticated connections")
                .register(registry);
    }

    /**
     * Records the metrics of a completed HTTP request, other than a netmap update stream.
     *
     * @param route the path template from the route table
     */
    void recordRequest(String method, String route, int status, long nanos) {
        Timer.builder("fabric.http.requests")
                .description("HTTP request latency by route")
                .tags("method", method, "route", route, "status", Integer.toString(status))
                .serviceLevelObjectives(BUCKETS)
                .register(registry)
                .record(nanos, TimeUnit.NANOSECONDS);
    }

    /** Counts a connection that was closed for exceeding a limit. */
    void recordDroppedConnection() {
        droppedConnections.increment();
    }

    /** Records how long it took to send a netmap update to one node. */
    void recordFanOut(long nanos) {
        fanOut.record(nanos, TimeUnit.NANOSECONDS);
    }

    /**
     * Counts a rejected request by problem type.
     *
     * @param slug one of the fixed problem types
     */
    void recordRejection(String slug) {
        rejectionCounter(slug).increment();
    }

    /**
     * Returns the counter of requests rejected with the given RFC 9457 problem type. All counters are registered at
     * startup, because Prometheus sees no increase in a counter that first appears with the value 1.
     */
    private Counter rejectionCounter(String slug) {
        return rejections.computeIfAbsent(
                slug,
                key -> Counter.builder("fabric.http.rejections")
                        .description("Number of rejected requests by reason")
                        .tag("reason", key)
                        .register(registry));
    }

    /** Returns the metrics in the Prometheus text format. */
    String scrape() {
        StatusResource.countByStatus(context, context.fabric().view()).forEach((status, count) -> {
            AtomicInteger gauge = nodeCounts.get(status);
            if (gauge != null) {
                gauge.set(count);
            }
        });
        return registry.scrape();
    }

    @Override
    public void close() {
        gcMetrics.close();
        registry.close();
    }
}
