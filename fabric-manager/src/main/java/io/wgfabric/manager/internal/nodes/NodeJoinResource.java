package io.wgfabric.manager.internal.nodes;

import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ANYONE;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.POST;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.route;
import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.invalid;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.CommandRejectedException;
import io.wgfabric.api.internal.state.Token;
import io.wgfabric.manager.internal.identity.UserErrorReporter;
import io.wgfabric.manager.internal.metrics.ManagerMetrics;
import io.wgfabric.manager.internal.rest.AuthFilter;
import io.wgfabric.manager.internal.rest.RestApiDependencies;
import io.wgfabric.manager.internal.rest.routing.ApiCallerIdentity;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.ApiTag;
import io.wgfabric.manager.internal.rest.routing.AsyncRestResponder;
import io.wgfabric.manager.internal.rest.routing.ProblemDetails;
import io.wgfabric.manager.internal.rest.routing.ProblemDetailsException;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.crypto.JoinTokenCodec;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import io.wgfabric.protocol.internal.wire.JoinResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** REST endpoint at which a node joins the cluster. */
public final class NodeJoinResource {
    /** The backlog from which joins are shed. A longer one could outlast the clients, whose retries would add to it. */
    private static final int MAX_WORKER_BACKLOG = 256;

    private final RestApiDependencies context;
    private final AsyncRestResponder support;
    private final AuthFilter auth;
    private final ManagerMetrics metrics;
    private final UserErrorReporter userErrors = new UserErrorReporter();

    public NodeJoinResource(
            RestApiDependencies context, AsyncRestResponder support, AuthFilter auth, ManagerMetrics metrics) {
        this.context = context;
        this.support = support;
        this.auth = auth;
        this.metrics = metrics;
    }

    public List<ApiRoute> routes() {
        return List.of(route(POST, "/v1/join", this::join, ANYONE)
                .named(ApiTag.AGENT, "joinCluster")
                .describedAs("Joins a node with a join token and returns its certificate and netmap.")
                .accepts(JoinRequest.class)
                .returns(JoinResponse.class)
                // The request ID in the body makes this idempotent.
                .withoutIdempotencyKey()
                .failsWith(403, 404, 409));
    }

    private void join(RestExchange exchange) {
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
        Executor verifier = validToken ? context.fabric().workers() : Runnable::run;
        CompletionStage<JoinResponse> result = context.admission().join(request, caller.remoteAddress(), verifier);
        support.respondAsync(
                exchange,
                result.whenComplete((response, failure) -> {
                            metrics.recordJoin(failure, System.nanoTime() - startNanos);
                            if (failure == null) {
                                NodeId node = response.node().id();
                                exchange.request().connection().markAuthenticated(node.text());
                            }
                        })
                        .exceptionallyCompose(failure -> CompletableFuture.failedStage(
                                validToken
                                                && ProblemDetails.unwrap(failure) instanceof CommandRejectedException
                                                && isFromSignIn(request.token())
                                        ? new ProblemDetailsException(
                                                userErrors.report("POST /v1/join", caller.remoteAddress(), failure))
                                        : failure)));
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
}
