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
import io.wgfabric.core.log.LogStatus;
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

/** The metrics of this manager for Prometheus. No label has a value that a caller chooses. Thread-safe. */
final class FabricMetrics implements AutoCloseable {
    private static final Duration[] OBJECTIVES = {
        Duration.ofMillis(10),
        Duration.ofMillis(50),
        Duration.ofMillis(200),
        Duration.ofSeconds(1),
        Duration.ofSeconds(5)
    };

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final JvmGcMetrics collector = new JvmGcMetrics();
    private final Core core;
    private final Timer joins;
    private final Timer fanOut;
    private final LongAdder joined = new LongAdder();
    private final LongAdder failed = new LongAdder();
    private final LongAdder cut = new LongAdder();
    private final Map<String, Counter> refusals = new ConcurrentHashMap<>();
    private final Map<String, AtomicInteger> nodes = new ConcurrentHashMap<>();

    FabricMetrics(Core core, IntSupplier watchers) {
        this.core = core;
        // These names are against Prometheus' rules, and its own exporters have the same values.
        registry.config()
                .meterFilter(MeterFilter.denyNameStartsWith("system.cpu.count"))
                .meterFilter(MeterFilter.denyNameStartsWith("process.cpu.time"));
        joins = Timer.builder("fabric.join")
                .description("How long a join takes, refused ones too")
                .publishPercentileHistogram()
                .register(registry);
        FunctionCounter.builder("fabric.joins", joined, LongAdder::sum)
                .description("Joins by what came of them")
                .tag("outcome", "admitted")
                .register(registry);
        FunctionCounter.builder("fabric.joins", failed, LongAdder::sum)
                .description("Joins by what came of them")
                .tag("outcome", "refused")
                .register(registry);
        gauge(
                "fabric.revision",
                "The revision of the state",
                c -> c.fabric().view().revision().number());
        gauge(
                "fabric.tokens",
                "Join tokens that are remembered",
                c -> c.fabric().view().tokens().size());
        FunctionCounter.builder(
                        "fabric.replication.refusals",
                        core,
                        c -> c.fabric().log().rejectedMessageCount())
                .description("Messages of managers that were dropped, because who sent them may not")
                .register(registry);
        gauge(
                "fabric.refusals.waiting",
                "Kinds of refusals that are not in the audit chain yet",
                c -> c.refusals().pendingCount());
        FunctionCounter.builder(
                        "fabric.configuration.drifts", core, c -> c.drift().count())
                .description("Times that a node's configuration was not the cluster's for long")
                .register(registry);
        FunctionCounter.builder(
                        "fabric.configuration.refusals", core, c -> c.drift().rejectedCount())
                .description("Configurations that nodes did not believe, as they told this manager")
                .register(registry);
        FunctionCounter.builder(
                        "fabric.configuration.signatures",
                        core,
                        c -> c.keyring().signer().signatureCount())
                .description("Configurations and deltas that were signed here with the key that is used now")
                .register(registry);
        gauge(
                "fabric.clock.offset.seconds",
                "How far the clock of this manager is ahead of the others'",
                c -> c.fabric().clock().skew().map(StatusRoutes::seconds).orElse(0.0));
        gauge("fabric.time.ahead.seconds", "How far the cluster's time is ahead of its managers' clocks", c -> {
            Instant agreed = c.fabric().clock().clusterTime().orElse(null);
            return StatusRoutes.seconds(StatusRoutes.ahead(c.fabric().view(), agreed));
        });
        gauge(
                "fabric.nodes.open",
                "Nodes that let in more than the access policy opens",
                c -> c.fabric().view().cluster().flatMap(Cluster::accessPolicy).isEmpty() ? 0 : open(c));
        gauge("fabric.raft.term", "The current term", c -> log(c).term());
        gauge("fabric.raft.leader", "1 on the leader", c -> log(c).isLeader() ? 1 : 0);
        gauge("fabric.raft.leader.known", "1 while this manager knows a leader", c -> log(c).leader() == null ? 0 : 1);
        gauge("fabric.raft.voters", "Managers that decide", c -> log(c).voters().size());
        gauge(
                "fabric.raft.voters.connected",
                "Those of them that this one is connected to, and itself",
                c -> log(c).voters().stream()
                        .filter(log(c).connected()::contains)
                        .count());
        gauge("fabric.raft.commit.index", "The last committed index", c -> log(c).commitIndex());
        gauge("fabric.raft.applied.index", "The last applied index", c -> log(c).appliedIndex());
        gauge(
                "fabric.raft.snapshot.bytes",
                "Size of the newest snapshot on this manager's disk",
                c -> c.fabric().log().snapshotBytes());
        core.fabric().log().setMetricsListener(new DiskMetrics(registry));
        fanOut = Timer.builder("fabric.fan.out")
                .description("From the announcement of a change until one node was sent all of it")
                .serviceLevelObjectives(OBJECTIVES)
                .register(registry);
        Problem.slugs().forEach(this::refusals);
        Gauge.builder("fabric.watchers", watchers::getAsInt)
                .description("Open watch streams")
                .register(registry);
        FunctionCounter.builder("fabric.connections.cut", cut, LongAdder::sum)
                .description("Connections that were closed because they were too slow, or too many")
                .register(registry);
        for (String status : StatusRoutes.counts(core, core.fabric().view()).keySet()) {
            if (!status.equals("total")) {
                AtomicInteger count = nodes.computeIfAbsent(status, key -> new AtomicInteger());
                Gauge.builder("fabric.nodes", count, AtomicInteger::get)
                        .tag("status", status)
                        .description("Nodes by status")
                        .register(registry);
            }
        }
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new UptimeMetrics().bindTo(registry);
        collector.bindTo(registry);
    }

    private void gauge(String name, String description, ToDoubleFunction<Core> value) {
        Gauge.builder(name, core, value).description(description).register(registry);
    }

    private static long open(Core core) {
        return core.fabric().view().nodes().stream()
                .flatMap(node -> core.presence().last(node.id()).stream())
                .filter(sighting -> sighting.heartbeat().open() != null)
                .count();
    }

    private static LogStatus log(Core core) {
        return core.fabric().log().status();
    }

    void joined(@Nullable Throwable failure, long nanos) {
        joins.record(nanos, TimeUnit.NANOSECONDS);
        (failure == null ? joined : failed).increment();
    }

    /** @param count returns the number of connections that have shown no credential */
    void newcomers(IntSupplier count) {
        Gauge.builder("fabric.connections.new", count::getAsInt)
                .description("Connections that have shown no credential")
                .register(registry);
    }

    /**
     * Records a request that was answered; watch streams are not recorded here.
     *
     * @param route the path as the table of routes has it
     */
    void answered(String method, String route, int status, long nanos) {
        Timer.builder("fabric.http.requests")
                .description("How long requests take, by route")
                .tags("method", method, "route", route, "status", Integer.toString(status))
                .serviceLevelObjectives(OBJECTIVES)
                .register(registry)
                .record(nanos, TimeUnit.NANOSECONDS);
    }

    /** Counts a connection that was closed by its limits. */
    void cut() {
        cut.increment();
    }

    /** Records that a node was sent all of a change. */
    void told(long nanos) {
        fanOut.record(nanos, TimeUnit.NANOSECONDS);
    }

    /** @param slug one of the fixed problem types */
    void refused(String slug) {
        refusals(slug).increment();
    }

    /**
     * Returns the counter of a type of problem. All counters exist from the start, at 0: Prometheus sees no increase in
     * a counter that begins with 1.
     */
    private Counter refusals(String slug) {
        return refusals.computeIfAbsent(
                slug,
                key -> Counter.builder("fabric.refusals")
                        .description("Refused requests by reason")
                        .tag("reason", key)
                        .register(registry));
    }

    /** Returns the metrics in the text format of Prometheus. */
    String scrape() {
        StatusRoutes.counts(core, core.fabric().view()).forEach((status, count) -> {
            AtomicInteger known = nodes.get(status);
            if (known != null) {
                known.set(count);
            }
        });
        return registry.scrape();
    }

    @Override
    public void close() {
        collector.close();
        registry.close();
    }
}
