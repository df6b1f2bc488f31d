package io.wgfabric.manager.rest;

import io.wgfabric.api.AuditEntry;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.Event;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.ManagerServices;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Operator;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.StateVersion;
import io.wgfabric.core.log.LogStatus;
import io.wgfabric.core.presence.ClusterClock;
import io.wgfabric.core.state.AuditChain;
import io.wgfabric.core.state.FeatureLevels;
import io.wgfabric.core.wire.ApiResponses.AuditPage;
import io.wgfabric.core.wire.ApiResponses.HealthResponse;
import io.wgfabric.core.wire.ApiResponses.SealingKeyRotationResponse;
import io.wgfabric.core.wire.ApiResponses.SetTimeResponse;
import io.wgfabric.core.wire.BuildVersion;
import io.wgfabric.core.wire.ClusterTimeInfo;
import io.wgfabric.core.wire.ProblemType;
import io.wgfabric.core.wire.StatusResponse;
import io.wgfabric.core.wire.StatusResponse.ManagerInfo;
import io.wgfabric.core.wire.StatusResponse.ManagerRef;
import io.wgfabric.core.wire.StatusResponse.RaftInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The routes that tell about the cluster as a whole. */
final class StatusRoutes {
    private static final int AUDIT_LIMIT = 100;
    private static final int AUDIT_MAX = 1_000;

    /** The digest of a state. It costs as much as a snapshot, so the newest one is kept. */
    private record Digest(StateVersion edition, String hex) {
        static Digest of(FabricView view) {
            return new Digest(view.stateVersion(), view.digest().hex());
        }
    }

    private final Core core;
    private final Answers answers;
    private final AtomicBoolean digesting = new AtomicBoolean();
    private volatile @Nullable Digest newest;

    StatusRoutes(Core core, Answers answers) {
        this.core = core;
        this.answers = answers;
    }

    void status(Exchange exchange) {
        boolean exact = Answers.flag(exchange, "exact")
                && exchange.caller() instanceof Caller.Staff asking
                && asking.access() == Operator.AccessLevel.ADMIN;
        answers.laterRead(exchange, answers.newestFor(exchange), read -> answer(read, exact));
    }

    private LogStatus log() {
        return core.fabric().log().status();
    }

    private StatusResponse answer(Answers.Read read, boolean exact) {
        FabricView view = read.view();
        Digest digest = exact ? Digest.of(view) : digest(view);
        LogStatus log = log();
        Cluster cluster = view.cluster()
                .orElseThrow(() -> new ProblemException(503, ProblemType.UNAVAILABLE, "there is no cluster yet"));
        return new StatusResponse(
                cluster.id(),
                view.node(core.self())
                        .map(StatusRoutes::ref)
                        .orElseThrow(() -> new ProblemException(
                                503, ProblemType.UNAVAILABLE, "this manager is no member of the cluster any more")),
                leader(view, log).map(StatusRoutes::ref).orElse(null),
                cluster.level(),
                cluster.epoch(),
                view.sealingKeyState().generation(),
                view.revision(),
                digest == null ? null : digest.hex(),
                digest == null || digest.edition().equals(view.stateVersion())
                        ? null
                        : digest.edition().revision(),
                read.staleMark(),
                view.nodes().stream()
                        .filter(Node::isManager)
                        .map(node -> row(node, log))
                        .toList(),
                log.voters().stream().map(id -> nodeId(id, log)).toList(),
                counts(view),
                view.tokens().size(),
                cluster.pools(),
                new RaftInfo(
                        log.role().name().toLowerCase(Locale.ROOT), log.term(), log.commitIndex(), log.appliedIndex()),
                time(view, core.fabric().clock()),
                BuildVersion.text());
    }

    private static ManagerRef ref(Node node) {
        return new ManagerRef(node.id(), node.name());
    }

    /** Returns the node id of a member of the log. A log within one process knows its one member by another name. */
    private String nodeId(String member, LogStatus log) {
        return member.equals(log.self()) ? core.self().text() : member;
    }

    private Optional<Node> leader(FabricView view, LogStatus log) {
        return Optional.ofNullable(log.leader())
                .map(member -> nodeId(member, log))
                .filter(NodeId::isValid)
                .flatMap(id -> view.node(new NodeId(id)));
    }

    private ManagerInfo row(Node node, LogStatus log) {
        return new ManagerInfo(
                node.id(),
                node.name(),
                role(node, log),
                node.services() == null ? "" : node.services().api(),
                NodeRows.status(node, core.presence()),
                node.services() == null
                        ? FeatureLevels.INITIAL
                        : node.services().maxFeatureLevel());
    }

    private String role(Node node, LogStatus log) {
        String member = node.id().equals(core.self()) ? log.self() : node.id().text();
        if (!node.isActive()) {
            return NodeRows.QUARANTINED;
        }
        if (!log.connected().contains(member)) {
            return "unreachable";
        }
        if (!log.voters().contains(member)) {
            return "learner";
        }
        return member.equals(log.leader()) ? "leader" : "follower";
    }

    private SortedMap<String, Integer> counts(FabricView view) {
        return counts(core, view);
    }

    /** Returns the number of nodes of each status. */
    static SortedMap<String, Integer> counts(Core core, FabricView view) {
        TreeMap<String, Integer> counts = new TreeMap<>(
                Map.of("online", 0, "suspect", 0, "offline", 0, NodeRows.PENDING, 0, NodeRows.QUARANTINED, 0));
        for (Node node : view.nodes()) {
            // A phone that is switched off is no fault, and shall raise no alert.
            if (!node.isDevice() || !node.isActive()) {
                counts.merge(NodeRows.status(node, core.presence()), 1, Integer::sum);
            }
        }
        counts.put("total", counts.values().stream().mapToInt(count -> count).sum());
        return counts;
    }

    /**
     * Returns the newest digest. That of a large state is computed by a thread that no request waits for, since many
     * callers may ask for the status.
     */
    private @Nullable Digest digest(FabricView view) {
        Digest known = newest;
        FabricView compared = core.fabric().digestView().orElse(null);
        if (compared == null || (known != null && known.edition().equals(compared.stateVersion()))) {
            return known;
        }
        if (!compared.stateVersion().isBefore(view.stateVersion())) {
            known = Digest.of(compared);
            newest = known;
        } else if (!digesting.getAndSet(true)) {
            var unused = CompletableFuture.runAsync(() -> newest = Digest.of(compared))
                    .whenComplete((done, failure) -> digesting.set(false));
        }
        return known;
    }

    /** Answers {@code POST /v1/sealing-key/rotate}. */
    void rotateSealingKey(Exchange exchange) {
        answers.later(
                exchange,
                core.sealing().rotate(exchange.caller().actor(), Answers.requestId(exchange)),
                200,
                sealing -> new SealingKeyRotationResponse(
                        sealing.generation(), List.copyOf(sealing.wrapped().keySet())));
    }

    /** Returns {@code HOST:PORT} of each active manager's REST interface, divided by commas. */
    String managerApis() {
        return core.fabric().view().managers().stream()
                .filter(Node::isActive)
                .flatMap(node -> Stream.ofNullable(node.services()))
                .map(ManagerServices::api)
                .collect(Collectors.joining(","));
    }

    /** Answers {@code POST /v1/time}. */
    void setTime(Exchange exchange) {
        RequestId request = Answers.requestId(exchange);
        if (core.fabric().clock().clusterTime().isEmpty()) {
            throw new ProblemException(
                    503,
                    ProblemType.UNAVAILABLE,
                    "this manager has not heard what the clocks of a majority say; ask again in a moment");
        }
        answers.later(
                exchange,
                core.fabric().submit(exchange.caller().actor(), request, new Command.SetTime()),
                200,
                outcome -> outcome.orThrow().events().stream()
                        .filter(Event.TimeSet.class::isInstance)
                        .map(Event.TimeSet.class::cast)
                        .findFirst()
                        .map(this::changed)
                        .orElseThrow());
    }

    private SetTimeResponse changed(Event.TimeSet set) {
        FabricView view = core.fabric().view();
        return new SetTimeResponse(
                set.before(),
                set.now(),
                set.letIn().stream()
                        .flatMap(id -> view.node(id).map(Node::name).stream())
                        .toList());
    }

    void audit(Exchange exchange) {
        int limit = Answers.number(exchange, "limit", AUDIT_LIMIT, 1, AUDIT_MAX);
        long after = Answers.number(exchange, "after", -1L, 0, Long.MAX_VALUE);
        boolean nodes = Answers.flag(exchange, "nodes");
        answers.laterRead(
                exchange,
                answers.newest(),
                read -> audit(
                        read, nodes ? read.view().routineAudit() : read.view().audit(), after, limit));
    }

    /**
     * Returns the entries after a given number, or else the end of the chain. Once older entries were dropped, the
     * oldest one that is kept serves only for its hash, so that each shown entry can be verified.
     */
    private static AuditPage audit(Answers.Read read, List<AuditEntry> all, long after, int limit) {
        boolean whole = all.isEmpty() || all.get(0).number() == 1;
        List<AuditEntry> shown = whole ? all : all.subList(1, all.size());
        long first = shown.isEmpty() ? 1 : shown.get(0).number();
        long wanted = after >= 0 ? after - first + 1 : (long) shown.size() - limit;
        int from = (int) Math.max(0, Math.min(shown.size(), wanted));
        List<AuditEntry> items = shown.subList(from, Math.min(shown.size(), from + limit));
        int previous = from - 1 + (whole ? 0 : 1);
        Bytes before =
                previous < 0 ? AuditChain.INITIAL_HASH : all.get(previous).hash();
        long next = items.isEmpty()
                ? Math.max(after, 0)
                : items.get(items.size() - 1).number();
        return new AuditPage(items, next, first, before, read.view().revision(), read.staleMark());
    }

    /** Answers whether the process is up and its replica has not stopped. */
    void healthy(Exchange exchange) {
        boolean ok = core.fabric().haltCause() == null && log().role() != LogStatus.Role.HALTED;
        probe(exchange, ok, "this replica has stopped; the log of this manager says why");
    }

    /** Answers whether this manager can do its work: its state is there and a leader is known. */
    void ready(Exchange exchange) {
        boolean ok = core.fabric().haltCause() == null
                && log().leader() != null
                && core.fabric().view().node(core.self()).isPresent();
        probe(exchange, ok, "no leader is known, or the state is not restored yet");
    }

    private static void probe(Exchange exchange, boolean ok, String otherwise) {
        if (!ok) {
            throw new ProblemException(503, ProblemType.UNAVAILABLE, otherwise);
        }
        Answers.json(exchange, 200, new HealthResponse("ok"));
    }

    private static ClusterTimeInfo time(FabricView view, ClusterClock clock) {
        Instant agreed = clock.clusterTime().orElse(null);
        Duration offset = clock.skew().orElse(null);
        return new ClusterTimeInfo(
                view.time(), agreed, offset == null ? null : offset.toMillis(), trouble(view, agreed, offset));
    }

    static double seconds(Duration duration) {
        return duration.toMillis() / 1000.0;
    }

    /**
     * Returns how far the state's time is ahead of the time that the managers' clocks agree on; zero if it is not
     * ahead, or if that is not known.
     */
    static Duration ahead(FabricView view, @Nullable Instant agreed) {
        return agreed == null || !view.time().isAfter(agreed) ? Duration.ZERO : Duration.between(agreed, view.time());
    }

    private static @Nullable String trouble(FabricView view, @Nullable Instant agreed, @Nullable Duration offset) {
        if (offset != null && offset.abs().compareTo(ClusterClock.MAX_SKEW) > 0) {
            return "the clock of this manager is " + text(offset.abs())
                    + (offset.isNegative() ? " behind" : " ahead of")
                    + " the others'; set it by NTP";
        }
        Duration ahead = ahead(view, agreed);
        return ahead.compareTo(ClusterClock.MAX_SKEW) <= 0
                ? null
                : "the cluster's time is " + text(ahead)
                        + " ahead of its managers' clocks, so nothing expires; if they are right: fabric time set";
    }

    private static String text(Duration duration) {
        long seconds = duration.toSeconds();
        return seconds < 600
                ? seconds + " s"
                : seconds < 36_000
                        ? seconds / 60 + " min"
                        : seconds < 864_000 ? seconds / 3_600 + " h" : seconds / 86_400 + " days";
    }
}
