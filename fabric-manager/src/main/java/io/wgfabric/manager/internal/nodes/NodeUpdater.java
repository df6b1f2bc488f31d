package io.wgfabric.manager.internal.nodes;

import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.rateLimited;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.CommandRejectedException;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.replica.Call;
import io.wgfabric.manager.internal.context.RestApiDependencies;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import io.wgfabric.protocol.internal.ratelimit.RateLimiter;
import java.util.function.Function;
import java.util.function.Predicate;

/** Submits a command for the node that a request's path names, and describes the changed node. Thread-safe. */
public final class NodeUpdater {
    /** The maximum burst of updates that a node may make to its own record. */
    public static final int UPDATE_BURST = 20;

    private static final double UPDATES_PER_SECOND = 1 / 30.0;

    private final RestApiDependencies context;
    private final RateLimiter updateLimiter = new RateLimiter(System::nanoTime, UPDATE_BURST, UPDATES_PER_SECOND);

    public NodeUpdater(RestApiDependencies context) {
        this.context = context;
    }

    public NodeInfo update(RestExchange exchange, Function<NodeId, Command> command) {
        Call call = exchange.call();
        NodeId node = resolveId(exchange);
        call.submit(command.apply(node));
        return describe(node);
    }

    /**
     * Updates data that a node reports about itself. Skips the write if nothing has changed, because every write is
     * audited and sent to all nodes.
     */
    public NodeInfo updateOwn(RestExchange exchange, Predicate<Node> isUnchanged, Function<NodeId, Command> command) {
        Call call = exchange.call();
        Node current = NodeResource.find(context.fabric().confirmedView(), exchange.pathParam("id"));
        if (!isUnchanged.test(current)) {
            rateLimitUpdate(current);
            call.submit(command.apply(current.id()));
        }
        return describe(current.id());
    }

    private void rateLimitUpdate(Node node) {
        if (!updateLimiter.tryAcquire(node.id().text())) {
            throw rateLimited(
                    "node " + node.name() + " is updated too often; retry later. If the node's disk was cloned,"
                            + " two hosts share its identity and one of them must join as a new node");
        }
    }

    /**
     * Returns the ID of the node in the request's path. A name is looked up in the latest state. An ID is returned
     * unchecked and validated by the command, so that a retried removal gets the original response.
     */
    NodeId resolveId(RestExchange exchange) {
        String idOrName = exchange.pathParam("id");
        return NodeId.isValid(idOrName)
                ? new NodeId(idOrName)
                : NodeResource.find(context.fabric().confirmedView(), idOrName).id();
    }

    private NodeInfo describe(NodeId id) {
        Node node = context.fabric()
                .view()
                .node(id)
                .orElseThrow(() -> new CommandRejectedException(
                        ProblemType.NODE_UNKNOWN, "node " + id + " was changed, but has since been removed"));
        return NodeInfoMapper.of(node, context, null);
    }
}
