package io.wgfabric.manager.internal.nodes;

import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ANYONE;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.MANAGER;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.OPERATOR;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.POST;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.route;
import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.invalid;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.CommandRejectedException;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.Token;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.client.internal.nodes.NodeMessages.PlainJoinRequest;
import io.wgfabric.manager.internal.context.RestApiDependencies;
import io.wgfabric.manager.internal.identity.AuthFilter;
import io.wgfabric.manager.internal.rest.routing.ApiCallerIdentity;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.ApiTag;
import io.wgfabric.manager.internal.rest.routing.ProblemDetailsException;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import io.wgfabric.manager.internal.rest.routing.UserErrorReporter;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.crypto.JoinTokenCodec;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import io.wgfabric.protocol.internal.wire.JoinResponse;
import java.util.List;

/** REST endpoints at which a node joins the cluster. */
public final class NodeJoinResource {
    /** The backlog from which joins are shed. A longer one could outlast the clients, whose retries would add to it. */
    private static final int MAX_WORKER_BACKLOG = 256;

    /** Records the outcome and the latency of each join. */
    public interface JoinMetrics {
        void recordJoin(boolean accepted, long nanos);
    }

    private final RestApiDependencies context;
    private final AuthFilter auth;
    private final JoinMetrics metrics;
    private final UserErrorReporter userErrors = new UserErrorReporter();

    public NodeJoinResource(RestApiDependencies context, AuthFilter auth, JoinMetrics metrics) {
        this.context = context;
        this.auth = auth;
        this.metrics = metrics;
    }

    public List<ApiRoute> routes() {
        return List.of(
                route(POST, "/v1/join", this::join, ANYONE)
                        .named(ApiTag.AGENT, "joinCluster")
                        .describedAs("Joins a node with a join token and returns its certificate and netmap.")
                        .accepts(JoinRequest.class)
                        .returns(JoinResponse.class)
                        // The request ID in the body makes this idempotent.
                        .withoutIdempotencyKey()
                        .failsWith(403, 404, 409),
                route(POST, "/v1/nodes", this::joinPlain, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "joinPlainNode")
                        .describedAs("Joins a peer that runs plain WireGuard instead of an agent, with a join token.")
                        .accepts(PlainJoinRequest.class)
                        .returns(201, NodeInfo.class)
                        // The request ID in the body makes this idempotent.
                        .withoutIdempotencyKey()
                        .failsWith(404, 409));
    }

    private JoinResponse join(RestExchange exchange) {
        if (context.fabric().workerBacklog() > MAX_WORKER_BACKLOG) {
            throw ProblemDetailsException.overloaded("too many nodes are joining through this manager; retry later");
        }
        ApiCallerIdentity caller = exchange.caller();
        JoinRequest request;
        try {
            request = parseRequest(exchange);
        } catch (ProblemDetailsException e) {
            auth.rateLimitAnonymous(caller);
            throw e;
        }
        boolean validToken = context.admission().wouldAdmit(request.token());
        if (!validToken) {
            auth.rateLimitAnonymous(caller);
        }
        long startNanos = System.nanoTime();
        exchange.noStore();
        try {
            JoinResponse response = context.admission().join(request, caller.remoteAddress());
            metrics.recordJoin(true, System.nanoTime() - startNanos);
            exchange.request()
                    .connection()
                    .markAuthenticated(response.node().id().text());
            return response;
        } catch (RuntimeException e) {
            metrics.recordJoin(false, System.nanoTime() - startNanos);
            throw validToken && e instanceof CommandRejectedException && isFromSignIn(request.token())
                    ? new ProblemDetailsException(userErrors.report("POST /v1/join", caller.remoteAddress(), e))
                    : e;
        }
    }

    /** Returns whether a user has obtained the token by signing in, and will therefore read the error. */
    private boolean isFromSignIn(String token) {
        return context.keyring().tokens().verify(token) instanceof JoinTokenCodec.Verification.Valid valid
                && context.fabric()
                        .view()
                        .token(valid.token().id())
                        .filter(stored -> stored.origin() == Token.Origin.SIGN_IN)
                        .isPresent();
    }

    private static JoinRequest parseRequest(RestExchange exchange) {
        JoinRequest request = exchange.parseBody(JoinRequest.class);
        if (request.requestId() == null
                || request.token() == null
                || request.role() == null
                || request.keys() == null
                || request.endpoints() == null
                || request.certificateRequest() == null) {
            throw invalid("join request is missing a required field; it needs 'requestId', 'token', 'role', 'keys',"
                    + " 'endpoints' and 'certificateRequest'");
        }
        FeatureLevels.findAgentIncompatibility(request.maxFeatureLevel()).ifPresent(reason -> {
            throw new ProblemDetailsException(400, ProblemType.AGENT_TOO_OLD, reason);
        });
        return request;
    }

    private NodeInfo joinPlain(RestExchange exchange) {
        PlainJoinRequest body = exchange.parseBody(PlainJoinRequest.class);
        // The node has no spare interface. A hash is unique, the same in a retry, and has no known private key.
        var keys = new NodePublicKeys(
                body.publicKey(),
                PublicKey.of(Bytes.sha256(body.publicKey().bytes()).toArray()));
        Endpoint endpoint = body.endpoint();
        NodeEndpoints endpoints = endpoint == null
                ? NodeEndpoints.fixedAt(List.of(), NodeEndpoints.NONE.mainPort())
                : NodeEndpoints.fixedAt(List.of(endpoint.address()), endpoint.port());
        NodeId id = context.admission()
                .joinPlain(
                        body.requestId(),
                        exchange.caller().remoteAddress(),
                        body.token(),
                        body.name(),
                        keys,
                        endpoints);
        Node node = context.fabric()
                .view()
                .node(id)
                .orElseThrow(() -> new CommandRejectedException(
                        ProblemType.NODE_UNKNOWN, "node " + body.name() + " was removed after it joined"));
        return NodeInfoMapper.of(node, context, null);
    }
}
