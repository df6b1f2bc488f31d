package io.wgfabric.manager.rest;

import io.wgfabric.core.wire.JoinRequest;
import io.wgfabric.core.wire.JoinResponse;
import java.util.concurrent.CompletionStage;

/** The route by which a node joins. */
final class JoinRoute {
    private final Core core;
    private final Answers answers;
    private final Doorkeeper door;
    private final FabricMetrics metrics;

    JoinRoute(Core core, Answers answers, Doorkeeper door, FabricMetrics metrics) {
        this.core = core;
        this.answers = answers;
        this.door = door;
        this.metrics = metrics;
    }

    void join(Exchange exchange) {
        Caller caller = exchange.caller();
        JoinRequest request;
        try {
            request = read(exchange);
        } catch (ProblemException e) {
            door.limit(caller);
            throw e;
        }
        if (!core.admission().wouldAdmit(request.token())) {
            door.limit(caller);
        }
        long began = System.nanoTime();
        exchange.header("Cache-Control", "no-store");
        CompletionStage<JoinResponse> joined = core.admission().join(request, caller.from());
        answers.later(
                exchange,
                joined.whenComplete((answer, failure) -> {
                    metrics.joined(failure, System.nanoTime() - began);
                    if (failure == null) {
                        exchange.request()
                                .connection()
                                .markAuthenticated(answer.node().id().text());
                    }
                }),
                200,
                answer -> answer);
    }

    private static JoinRequest read(Exchange exchange) {
        JoinRequest request = Answers.body(exchange, JoinRequest.class);
        if (request.request() == null
                || request.token() == null
                || request.role() == null
                || request.keys() == null
                || request.endpoints() == null
                || request.certificateRequest() == null) {
            throw Answers.invalid("a join needs request, token, role, keys, endpoints and certificateRequest");
        }
        return request;
    }
}
