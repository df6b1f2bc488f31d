package io.wgfabric.manager.internal.cluster;

import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ADMIN;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ANYONE;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.MANAGER;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.NODE;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.VIEWER;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.GET;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.POST;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.route;
import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.unavailable;

import io.wgfabric.api.cluster.ClusterApi.TimeCorrection;
import io.wgfabric.api.cluster.ClusterStatus;
import io.wgfabric.api.cluster.ClusterStatus.ClusterTimeInfo;
import io.wgfabric.api.cluster.ClusterStatus.ManagerInfo;
import io.wgfabric.api.cluster.ClusterStatus.ManagerRef;
import io.wgfabric.api.cluster.ClusterStatus.ManagerRole;
import io.wgfabric.api.cluster.ClusterStatus.RaftInfo;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Remedy;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.identity.OperatorRole;
import io.wgfabric.api.internal.remedy.RemedyAction;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.RaftRole;
import io.wgfabric.api.internal.state.SealingKeyState;
import io.wgfabric.api.keys.KeyApi.SealingKeyRotationInfo;
import io.wgfabric.api.nodes.ManagerEndpoints;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.core.internal.cluster.ClusterCommands.SetTime;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.presence.ClusterClock;
import io.wgfabric.core.internal.replica.Call;
import io.wgfabric.manager.internal.context.RestApiDependencies;
import io.wgfabric.manager.internal.nodes.NodeInfoMapper;
import io.wgfabric.manager.internal.policy.PolicyProblemDetector;
import io.wgfabric.manager.internal.rest.routing.ApiCallerIdentity;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.ApiTag;
import io.wgfabric.manager.internal.rest.routing.ReadResult;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import io.wgfabric.protocol.internal.BuildVersion;
import io.wgfabric.protocol.internal.FeatureLevels;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** REST endpoints for cluster status and health checks. */
public final class StatusResource {

    /** The hash of the replicated state at one version. Cached, because it is expensive to compute. */
    private record StateDigest(StateVersion version, String hex) {
        static StateDigest of(FabricStateView view) {
            return new StateDigest(view.stateVersion(), view.digest().hex());
        }
    }

    private final RestApiDependencies context;
    private final PolicyProblemDetector policyProblems = new PolicyProblemDetector();
    private final AtomicBoolean digesting = new AtomicBoolean();
    private volatile @Nullable StateDigest latestDigest;

    public StatusResource(RestApiDependencies context) {
        this.context = context;
    }

    public List<ApiRoute> routes() {
        return List.of(
                route(POST, "/v1/sealing-key/rotate", this::rotateSealingKey, ADMIN)
                        .named(ApiTag.KEYS, "rotateSealingKey")
                        .describedAs("Generates a new sealing key (the key that encrypts the cluster"
                                + " secrets) and re-encrypts the secrets with it.")
                        .returns(SealingKeyRotationInfo.class),
                route(POST, "/v1/time", this::setTime, ADMIN)
                        .named(ApiTag.CLUSTER, "resetClusterTime")
                        .describedAs("Corrects the cluster's recorded time. Use this after fixing a manager's clock.")
                        .returns(TimeCorrection.class),
                route(GET, "/v1/status", this::status, VIEWER, NODE)
                        .named(ApiTag.CLUSTER, "getStatus")
                        .describedAs("Returns a summary of the cluster status.")
                        .query(
                                "digest",
                                boolean.class,
                                "Compute a hash of the replicated state at the current"
                                        + " revision, for comparing managers. Admins only.")
                        .returns(ClusterStatus.class),
                route(GET, "/v1/issues", this::listIssues, VIEWER, MANAGER)
                        .named(ApiTag.CLUSTER, "listIssues")
                        .describedAs("Lists the problems that this manager sees, apart from the status of each node.")
                        .returns(ClusterIssueList.class),
                route(GET, "/healthz", this::liveness, ANYONE)
                        .named(ApiTag.MONITORING, "checkLiveness")
                        .describedAs("Liveness check: succeeds unless a fatal error has stopped this manager's"
                                + " Raft replica.")
                        .returns(HealthResponse.class),
                route(GET, "/readyz", this::readiness, ANYONE)
                        .named(ApiTag.MONITORING, "checkReadiness")
                        .describedAs("Readiness check: succeeds if this manager can serve requests.")
                        .returns(HealthResponse.class));
    }

    private ClusterStatus status(RestExchange exchange) {
        boolean exact = exchange.booleanParam("digest")
                && exchange.caller() instanceof ApiCallerIdentity.ApiUser user
                && user.role() == OperatorRole.ADMIN;
        ReadResult read = exchange.readForCaller();
        return context.fabric().compute(() -> toResponse(read, exact, exchange.caller()));
    }

    private ClusterIssueList listIssues(RestExchange exchange) {
        ReadResult read = exchange.read();
        return context.fabric()
                .compute(() -> new ClusterIssueList(new ClusterIssueDetector(context)
                        .detect(toResponse(read, false, exchange.caller()), read.view())));
    }

    private RaftMemberStatus logStatus() {
        return context.fabric().log().status();
    }

    private ClusterStatus toResponse(ReadResult read, boolean exact, ApiCallerIdentity caller) {
        FabricStateView view = read.view();
        StateDigest digest = exact ? StateDigest.of(view) : digest(view);
        RaftMemberStatus log = logStatus();
        Cluster cluster = view.cluster().orElseThrow(() -> unavailable("cluster is not initialized yet"));
        return new ClusterStatus(
                cluster.id(),
                view.node(context.self())
                        .map(StatusResource::ref)
                        .orElseThrow(() -> unavailable("this manager is no longer a member of the cluster")),
                leader(view, log).map(StatusResource::ref).orElse(null),
                cluster.featureLevel(),
                cluster.epoch(),
                view.sealingKeyState().generation(),
                view.revision(),
                digest == null ? null : digest.hex(),
                digest == null || digest.version().equals(view.stateVersion())
                        ? null
                        : digest.version().revision(),
                read.staleFlag(),
                view.managers().stream().map(node -> row(node, log)).toList(),
                log.voters().stream().map(id -> nodeId(id, log)).toList(),
                countByStatus(context, view),
                countDegraded(view),
                context.presence().isMassFailure() ? true : null,
                (int) view.tokens().stream()
                        .filter(token -> !token.isExchanged())
                        .count(),
                cluster.pools(),
                context.fabric().log().engine(),
                new RaftInfo(log.role().text(), log.generation(), log.term(), log.commitIndex(), log.appliedIndex()),
                time(view, context.fabric().clock()),
                caller.isPeer() ? null : policyProblems.detect(cluster, view),
                caller.isPeer() ? null : context.export().problem(),
                BuildVersion.text());
    }

    private static ManagerRef ref(Node node) {
        return new ManagerRef(node.id(), node.name());
    }

    /** Returns the node ID of a Raft member. An in-process log uses a different name for its only member. */
    private String nodeId(String member, RaftMemberStatus log) {
        return member.equals(log.self()) ? context.self().text() : member;
    }

    private Optional<Node> leader(FabricStateView view, RaftMemberStatus log) {
        return Optional.ofNullable(log.leader())
                .map(member -> nodeId(member, log))
                .filter(NodeId::isValid)
                .flatMap(id -> view.node(new NodeId(id)));
    }

    private ManagerInfo row(Node node, RaftMemberStatus log) {
        ManagerEndpoints services = node.services();
        return new ManagerInfo(
                node.id(),
                node.name(),
                role(node, log).text(),
                services == null ? "" : services.api(),
                NodeInfoMapper.status(node, context.presence()),
                services == null ? FeatureLevels.OLDEST_SUPPORTED : services.maxFeatureLevel(),
                context.presence().hasTunnel(node.id()));
    }

    private ManagerRole role(Node node, RaftMemberStatus log) {
        String member =
                node.id().equals(context.self()) ? log.self() : node.id().text();
        if (!node.isActive()) {
            return ManagerRole.QUARANTINED;
        }
        if (!log.connected().contains(member)) {
            return ManagerRole.UNREACHABLE;
        }
        if (!log.voters().contains(member)) {
            return ManagerRole.LEARNER;
        }
        return member.equals(log.leader()) ? ManagerRole.LEADER : ManagerRole.FOLLOWER;
    }

    private int countDegraded(FabricStateView view) {
        return (int) view.nodes().stream()
                .filter(Node::isActive)
                .filter(node -> context.presence()
                        .last(node.id())
                        .filter(last -> last.heartbeat().reconcileError() != null
                                && !context.presence().isOffline(node.id()))
                        .isPresent())
                .count();
    }

    public static SortedMap<String, Integer> countByStatus(RestApiDependencies context, FabricStateView view) {
        TreeMap<String, Integer> counts = new TreeMap<>();
        EnumSet.complementOf(EnumSet.of(NodeInfo.Status.REMOVED)).forEach(status -> counts.put(status.text(), 0));
        for (Node node : view.nodes()) {
            String status = NodeInfoMapper.status(node, context.presence());
            boolean isAsleep = node.maySleep() && !status.equals(NodeInfo.Status.ONLINE.text());
            // A phone that is switched off, or a laptop that sleeps, must not trigger an alert.
            if (!node.isActive() || (node.hasAgent() && !isAsleep)) {
                counts.merge(status, 1, Integer::sum);
            }
        }
        counts.put("total", counts.values().stream().mapToInt(count -> count).sum());
        return counts;
    }

    /** Returns the latest known hash of the replicated state. A large state is hashed in the background. */
    private @Nullable StateDigest digest(FabricStateView view) {
        StateDigest cached = latestDigest;
        FabricStateView comparable = context.fabric().digestView().orElse(null);
        if (comparable == null || (cached != null && cached.version().equals(comparable.stateVersion()))) {
            return cached;
        }
        if (!comparable.stateVersion().isBefore(view.stateVersion())) {
            cached = StateDigest.of(comparable);
            latestDigest = cached;
        } else if (!digesting.getAndSet(true)) {
            var unused = CompletableFuture.runAsync(() -> latestDigest = StateDigest.of(comparable))
                    .whenComplete((ignored, failure) -> digesting.set(false));
        }
        return cached;
    }

    private SealingKeyRotationInfo rotateSealingKey(RestExchange exchange) {
        SealingKeyState sealing = context.sealing().rotate(exchange.call());
        return new SealingKeyRotationInfo(
                sealing.generation(), List.copyOf(sealing.wrapped().keySet()));
    }

    /** Resets the clock of the Raft state machine to the managers' current time. Handles {@code POST /v1/time}. */
    private TimeCorrection setTime(RestExchange exchange) {
        Call call = exchange.call();
        if (context.fabric().clock().clusterTime().isEmpty()) {
            throw unavailable("this manager has not yet received the current time"
                    + " from a majority of the managers; retry shortly");
        }
        return call.submit(new SetTime()).events().stream()
                .filter(Event.TimeSet.class::isInstance)
                .map(Event.TimeSet.class::cast)
                .findFirst()
                .map(this::toTimeResponse)
                .orElseThrow();
    }

    private TimeCorrection toTimeResponse(Event.TimeSet event) {
        FabricStateView view = context.fabric().view();
        return new TimeCorrection(
                event.before(),
                event.now(),
                event.releasedEarly().stream()
                        .flatMap(id -> view.node(id).map(Node::name).stream())
                        .toList());
    }

    private HealthResponse liveness(RestExchange exchange) {
        requireProgress();
        boolean ok = context.fabric().haltCause() == null && logStatus().role() != RaftRole.HALTED;
        return health(ok, "replica has halted; see the manager's log for details");
    }

    private HealthResponse readiness(RestExchange exchange) {
        requireProgress();
        if (!context.fabric().isConsistent()) {
            throw unavailable("state conflicts with another manager's; see the manager's log for details");
        }
        boolean ok = context.fabric().haltCause() == null
                && logStatus().leader() != null
                && context.fabric().view().node(context.self()).isPresent();
        return health(ok, "no leader is known, or the state has not been restored yet");
    }

    private void requireProgress() {
        if (logStatus().role() == RaftRole.STALLED) {
            throw unavailable("this manager has stalled, usually because its disk hangs; see its log for details");
        }
    }

    private static HealthResponse health(boolean ok, String errorMessage) {
        if (!ok) {
            throw unavailable(errorMessage);
        }
        return new HealthResponse("ok");
    }

    private static ClusterTimeInfo time(FabricStateView view, ClusterClock clock) {
        Instant clusterTime = clock.clusterTime().orElse(null);
        Duration offset = clock.skew().orElse(null);
        Duration skew = stateTimeSkew(view, clusterTime);
        String warning = null;
        Remedy remedy = null;
        if (offset != null && offset.abs().compareTo(ClusterClock.MAX_SKEW) > 0) {
            warning = "this manager's clock is " + formatDuration(offset.abs())
                    + (offset.isNegative() ? " behind" : " ahead of")
                    + " the other managers' clocks; synchronize it with NTP";
        } else if (skew.compareTo(ClusterClock.MAX_SKEW) > 0) {
            warning = "the cluster's recorded time is " + formatDuration(skew)
                    + " in the future; if the managers' clocks are correct, reset it";
            remedy = RemedyAction.RESET_TIME.with();
        }
        return new ClusterTimeInfo(
                view.time(), clusterTime, offset == null ? null : offset.toMillis(), warning, remedy);
    }

    public static double toSeconds(Duration duration) {
        return duration.toMillis() / 1000.0;
    }

    /** Returns how far the state machine's clock is ahead of {@code clusterTime}. Zero if it is not, or if unknown. */
    public static Duration stateTimeSkew(FabricStateView view, @Nullable Instant clusterTime) {
        return clusterTime == null || !view.time().isAfter(clusterTime)
                ? Duration.ZERO
                : Duration.between(clusterTime, view.time());
    }

    private static String formatDuration(Duration duration) {
        long seconds = duration.toSeconds();
        return seconds < 600
                ? seconds + " s"
                : seconds < 36_000
                        ? seconds / 60 + " min"
                        : seconds < 864_000 ? seconds / 3_600 + " h" : seconds / 86_400 + " days";
    }

    /**
     * The result of a successful health check.
     *
     * @param status always {@code ok}; a failed check has the HTTP status 503
     */
    public record HealthResponse(String status) {}

    /**
     * The problems of the cluster.
     *
     * @param issues the problems; empty if there are none
     */
    public record ClusterIssueList(List<ClusterIssue> issues) {}
}
