package io.wgfabric.core.internal.manager;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.state.DnsSettings;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.core.internal.command.InternalCommand.SetNodeServices;
import io.wgfabric.core.internal.presence.NodePresenceTracker;
import io.wgfabric.protocol.internal.ratelimit.RateLimiter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Lists the online nodes that announce a service as its replicas, and removes the others. Only additions are rate
 * limited. That also bounds the removals, which never wait.
 */
final class ServiceReplicaController {
    static final int ADDITION_BURST = 2 * ClusterLimits.MAX_SERVICES_PER_NODE;
    static final Duration ADDITION_INTERVAL = Duration.ofSeconds(30);
    private static final int MAX_COMMANDS_PER_TICK = 64;

    private final CommandSubmitter submitter;
    private final NodePresenceTracker presence;
    private final RateLimiter additions;
    private CompletableFuture<?> pending = CompletableFuture.completedFuture(null);

    ServiceReplicaController(CommandSubmitter submitter, NodePresenceTracker presence) {
        this.submitter = submitter;
        this.presence = presence;
        Instant start = presence.now();
        additions = new RateLimiter(
                () -> Duration.between(start, presence.now()).toNanos(),
                ADDITION_BURST,
                1.0 / ADDITION_INTERVAL.toSeconds());
    }

    static boolean hasServices(FabricStateView view) {
        return view.cluster()
                .filter(cluster -> !cluster.dns().services().isEmpty())
                .isPresent();
    }

    void reconcile(FabricStateView view) {
        if (!pending.isDone() || !hasServices(view)) {
            return;
        }
        DnsSettings dns = view.cluster().orElseThrow().dns();
        pending = CompletableFuture.allOf(view.nodes().stream()
                .flatMap(node -> plan(dns, node).stream())
                .limit(MAX_COMMANDS_PER_TICK)
                .map(command -> submitter.submit("replica:" + view.revision() + ":" + command.node(), command))
                .map(CompletionStage::toCompletableFuture)
                .toArray(CompletableFuture<?>[]::new));
    }

    private Optional<SetNodeServices> plan(DnsSettings dns, Node node) {
        List<NodeName> listed = node.routing().services();
        // A manager that has just started has no heartbeat yet, and keeps the list until the node's deadline.
        List<NodeName> announced = presence.last(node.id())
                .map(last -> Objects.requireNonNullElse(last.heartbeat().services(), List.<NodeName>of()))
                .orElse(listed);
        List<NodeName> desired = announced.isEmpty() || presence.isOffline(node.id())
                ? List.of()
                : announced.stream()
                        .filter(service -> dns.isEligible(node, service))
                        .distinct()
                        .sorted()
                        .toList();
        if (!listed.containsAll(desired) && !additions.tryAcquire(node.id().text())) {
            desired = desired.stream().filter(listed::contains).toList();
        }
        return desired.equals(listed) ? Optional.empty() : Optional.of(new SetNodeServices(node.id(), desired));
    }
}
