package io.wgfabric.manager.rest;

import io.wgfabric.agent.ControlClient;
import io.wgfabric.core.crypto.ClusterTrustManager;
import io.wgfabric.core.manager.RateLimiter;
import io.wgfabric.core.wire.ProblemType;
import io.wgfabric.manager.http.RequestHandler;
import io.wgfabric.manager.http.RestRequest;
import io.wgfabric.manager.http.RestResponse;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/** The REST interface of a manager, without a server: it finds the route of a request, admits its caller, and answers. Thread-safe. */
public final class RestService implements RequestHandler, AutoCloseable {
    /** The most bytes of headers that the standalone server takes. */
    public static final int MAX_HEADERS = 8 << 10;

    /** The most watch streams: half of the memory that Java may use, at 32 KiB for an agent's connection. */
    public static final int MAX_STREAMS =
            (int) Math.min(Integer.MAX_VALUE / 2, Runtime.getRuntime().maxMemory() / 2 / (32 << 10));

    /** The seconds after which to repeat a request that cannot be answered now. */
    static final String RETRY_AFTER = "1";

    /**
     * The paths that have no limit by source at first, so that neighbours behind the same address do not hold them up.
     * A health check restarts a manager that does not answer; whether a join counts is known once its token was
     * checked.
     */
    private static final Set<String> UNLIMITED = Set.of("/healthz", "/readyz", "/v1/join");

    /** The form of dates in headers (RFC 9110 section 5.6.7). */
    private static final DateTimeFormatter HTTP_DATE = DateTimeFormatter.ofPattern(
                    "EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.ENGLISH)
            .withZone(ZoneOffset.UTC);

    private static final Logger LOGGER = System.getLogger(RestService.class.getName());

    private final Core core;
    private final Doorkeeper door;
    private final People people;
    private final WatchHub hub;
    private final FabricMetrics metrics;
    private final Routes routes;
    private final Router router;

    /** Begins to follow the state, until it is closed. */
    public RestService(Core core) {
        this(
                core,
                WatchHub.STALL,
                new RateLimiter(System::nanoTime, Doorkeeper.BURST, Doorkeeper.PER_SECOND),
                MAX_STREAMS);
    }

    RestService(Core core, Duration stall, RateLimiter limit, int streams) {
        this.core = core;
        ClusterTrustManager trust = new ClusterTrustManager(
                core.keyring()::trustBundle, core.keyring().cluster(), identity -> true, core.clock());
        Sessions sessions = new Sessions(core.clock());
        people = new People(core.fabric(), core.clock());
        door = new Doorkeeper(core.fabric(), trust, core.refusals(), limit, sessions, people, core.clock());
        hub = new WatchHub(core, stall, streams);
        metrics = new FabricMetrics(core, hub::size);
        routes = new Routes(core, door, sessions, people, metrics, hub);
        router = new Router(routes.all());
    }

    public Core core() {
        return core;
    }

    @Override
    public CompletionStage<RestResponse> handle(RestRequest request) {
        Map<String, String> headers = new LinkedHashMap<>();
        // These make a browser take an answer for nothing but data, should it ever be made to show one.
        headers.put("X-Content-Type-Options", "nosniff");
        headers.put("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'");
        // Clients compare their clocks with the one that decides whether certificates and tokens are valid.
        headers.put("Date", HTTP_DATE.format(core.clock().instant()));
        return CompletableFuture.completedFuture(request)
                .thenCompose(asked -> route(asked, headers))
                .exceptionally(failure -> refuse(request, failure))
                .thenApply(response -> {
                    headers.putAll(response.headers());
                    return new RestResponse(response.status(), headers, response.body(), response.stream());
                });
    }

    private CompletionStage<RestResponse> route(RestRequest request, Map<String, String> headers) {
        if (request.body().length > MAX_BODY_BYTES) {
            throw new ProblemException(Problem.ofHttp(413));
        }
        Router.Match match = router.find(request.method(), request.path());
        if (match == null) {
            SortedSet<String> allowed = router.methodsOf(request.path());
            if (!allowed.isEmpty()) {
                headers.put("Allow", String.join(", ", allowed));
            }
            throw new ProblemException(Problem.ofHttp(allowed.isEmpty() ? 404 : 405));
        }
        long began = System.nanoTime();
        String authorization = request.headers().apply("Authorization");
        String session = authorization == null ? Exchange.cookie(request, Sessions.COOKIE) : null;
        return CompletableFuture.completedFuture(match)
                .thenComposeAsync(
                        found -> enter(request, found, authorization, session, headers),
                        door.executorFor(authorization, session, request.remoteAddress()))
                .exceptionally(failure -> refuse(request, failure))
                .thenApply(response -> {
                    if (response.stream() == null) {
                        metrics.answered(
                                request.method(), match.route().path(), response.status(), System.nanoTime() - began);
                    }
                    return response;
                });
    }

    private CompletionStage<RestResponse> enter(
            RestRequest request,
            Router.Match match,
            @Nullable String authorization,
            @Nullable String session,
            Map<String, String> headers) {
        Route route = match.route();
        Caller caller = door.identify(
                request.certificates(),
                authorization,
                session,
                request.remoteAddress(),
                UNLIMITED.contains(route.path()));
        Exchange exchange = new Exchange(request, match.parameters(), caller, headers);
        if (session != null && caller instanceof Caller.Staff) {
            door.requireOwnPage(exchange, caller, route.name());
        }
        door.check(route.admitted(), caller, match.parameters().get("id"), route.name());
        if (!route.method().equals(Route.GET)) {
            door.spendChange(caller);
        }
        if (caller instanceof Caller.Staff) {
            exchange.header(ControlClient.MANAGERS_HEADER, routes.managerApis());
        }
        String whose = caller.id();
        if (whose != null) {
            request.connection().markAuthenticated(whose);
        }
        route.handler().accept(exchange);
        return exchange.response();
    }

    private RestResponse refuse(RestRequest request, Throwable failure) {
        Problem problem = Problem.of(failure);
        if (problem.slug().equals(ProblemType.INTERNAL.slug())) {
            LOGGER.log(Level.ERROR, request + " failed", Problem.unwrap(failure));
        }
        return refuse(problem.withNames(core.fabric().view()));
    }

    /** Counts a refusal, also one that the server makes by itself, and returns its response. */
    public RestResponse refuse(Problem problem) {
        metrics.refused(problem.slug());
        return problem.response();
    }

    /** Returns the id of the member that shows these certificates; empty if there is none. */
    public Optional<String> member(X509Certificate[] chain) {
        return door.member(chain);
    }

    /** Counts a connection that the server has closed by its limits. */
    public void cut() {
        metrics.cut();
    }

    /** @param count returns the number of the server's connections that have shown no credential */
    public void measureNewcomers(IntSupplier count) {
        metrics.newcomers(count);
    }

    /** Ends all streams. */
    @Override
    public void close() {
        hub.close();
        people.close();
        metrics.close();
    }
}
