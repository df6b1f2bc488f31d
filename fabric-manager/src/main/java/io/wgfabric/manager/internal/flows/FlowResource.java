package io.wgfabric.manager.internal.flows;

import static io.wgfabric.core.internal.replica.Futures.await;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.MANAGER;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.NODE;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.VIEWER;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.GET;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.POST;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.route;
import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.invalid;
import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.rateLimited;
import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.validated;

import io.wgfabric.api.flows.FlowQuery;
import io.wgfabric.api.flows.FlowResult;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.manager.internal.rest.routing.ApiCallerIdentity;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.ApiTag;
import io.wgfabric.manager.internal.rest.routing.RestBody;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import io.wgfabric.protocol.internal.ratelimit.RateLimiter;
import io.wgfabric.protocol.internal.wire.FlowReport;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** REST endpoints for flow logs. */
public final class FlowResource {
    /**
     * The maximum burst of entries from a node that forwards for no other. Its agent sends the rest with later windows.
     */
    private static final int ENTRY_BURST = 2_000;

    private static final int ENTRIES_PER_SECOND = 100;

    private final RateLimiter entryLimiter = new RateLimiter(System::nanoTime, ENTRY_BURST, ENTRIES_PER_SECOND);
    private final FlowStore flows;

    public FlowResource(FlowStore flows) {
        this.flows = flows;
    }

    public List<ApiRoute> routes() {
        return List.of(
                route(GET, FlowReport.PATH, this::query, VIEWER, MANAGER)
                        .named(ApiTag.POLICY, "queryFlows")
                        .describedAs("Returns the recorded connections that match all given filters, newest first.")
                        .query(
                                "from",
                                String.class,
                                "Source as it was at the time: the name of a node or service, a node ID, or a selector such as tag:web.")
                        .query("to", String.class, "Destination, in the same form as 'from'.")
                        .query("port", String.class, "Destination ports, such as tcp/5432, udp, or 53 for TCP and UDP.")
                        .query("since", Instant.class, "Return the connections at or after this time.")
                        .query("until", Instant.class, "Return the connections before this time.")
                        .query(
                                "allowed",
                                boolean.class,
                                "Return only allowed, or only denied connections. Default: both.")
                        .query(
                                "reporter",
                                String.class,
                                "Use only the reports of the node with this name or ID. Default: all nodes.")
                        .query("limit", int.class, "Maximum number of records to return, from 1 to 1000. Default: 100.")
                        .returns(FlowResult.class),
                route(GET, "/v1/flows/history", _ -> flows.history(), VIEWER, MANAGER)
                        .named(ApiTag.POLICY, "getFlowHistory")
                        .describedAs("Returns the size, age and health of this manager's flow history.")
                        .returns(FlowResult.History.class),
                route(POST, FlowReport.PATH, this::report, NODE)
                        .named(ApiTag.AGENT, "reportFlows")
                        .describedAs("Stores the connections that the requesting node has seen in one window.")
                        .accepts(FlowReport.class)
                        // The ID in the body makes this idempotent.
                        .withoutIdempotencyKey());
    }

    private FlowResult query(RestExchange exchange) {
        FlowQuery query = validated(() -> new FlowQuery(
                exchange.queryParam("from"),
                exchange.queryParam("to"),
                exchange.queryParam("port"),
                parameter(exchange, "since", Instant::parse),
                parameter(exchange, "until", Instant::parse),
                parameter(exchange, "allowed", text -> exchange.booleanParam("allowed")),
                exchange.queryParam("reporter"),
                exchange.numberParam("limit", FlowQuery.ALL.limit(), 1, FlowQuery.MAX_LIMIT)));
        return validated(() -> flows.query(query));
    }

    private static <T> @Nullable T parameter(RestExchange exchange, String name, Function<String, T> parser) {
        String text = exchange.queryParam(name);
        try {
            return text == null ? null : parser.apply(text);
        } catch (DateTimeParseException e) {
            throw invalid("query parameter '" + name + "' must be a time such as 2030-01-31T12:00:00Z");
        }
    }

    private RestBody report(RestExchange exchange) {
        Node reporter = ((ApiCallerIdentity.Member) exchange.caller()).node();
        FlowReport report = exchange.parseBody(FlowReport.class);
        if (!reporter.isRouter()
                && !entryLimiter.tryAcquire(
                        reporter.id().text(),
                        report.entries().size() + report.overflows().size())) {
            throw rateLimited("too many flows from this node; retry later");
        }
        await(flows.submit(reporter, report));
        return RestBody.NO_CONTENT;
    }
}
