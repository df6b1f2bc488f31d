package io.wgfabric.manager.rest;

import io.wgfabric.api.NodeId;
import io.wgfabric.api.Revision;
import io.wgfabric.api.StateVersion;
import io.wgfabric.core.wire.ProblemType;
import io.wgfabric.manager.http.RestResponse;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Objects;

/** Answers {@code GET /v1/watch} with a stream of JSON lines. */
final class WatchRoute {
    /** The length of a signer's thumbprint, SHA-256 in Base64url. */
    private static final int MAX_SIGNER = 43;

    private final WatchHub hub;
    private final FabricMetrics metrics;

    WatchRoute(WatchHub hub, FabricMetrics metrics) {
        this.hub = hub;
        this.metrics = metrics;
    }

    void watch(Exchange exchange) {
        Announcement.Told told = told(exchange);
        String unfit = hub.unfit();
        if (unfit != null) {
            throw new ProblemException(503, ProblemType.UNAVAILABLE, unfit);
        }
        if (!(exchange.caller() instanceof Caller.Member member)
                || !hub.hasRoom(member.node().id())) {
            throw new ProblemException(503, ProblemType.OVERLOADED, "this manager serves no more streams; ask another");
        }
        exchange.header("Content-Type", "application/x-ndjson").header("Cache-Control", "no-store");
        if (exchange.request().method().equals(Route.GET)) {
            X509Certificate shown = Objects.requireNonNull(exchange.request().certificates())[0];
            int authority = hub.authorityOf(shown);
            exchange.request().connection().disableTimeout();
            exchange.stream(output ->
                    serve(member.node().id(), told, shown.getNotAfter().toInstant(), authority, output));
        }
    }

    private void serve(
            NodeId node, Announcement.Told told, Instant expires, int authority, RestResponse.StreamOutput output) {
        Watcher watcher =
                new Watcher(node, told, expires, authority, output, hub.writers(), metrics::told, hub::remove);
        output.onDisconnect(watcher::end);
        hub.add(watcher);
    }

    /** Returns what the node says that it has; {@code NOTHING} if it does not say. */
    private static Announcement.Told told(Exchange exchange) {
        String epoch = exchange.queryParam("epoch");
        String revision = exchange.queryParam("revision");
        String signer = exchange.queryParam("signer");
        if (epoch == null && revision == null && signer == null) {
            return Announcement.Told.NOTHING;
        }
        try {
            if (epoch != null && revision != null && (signer == null || signer.length() <= MAX_SIGNER)) {
                StateVersion seen = new StateVersion(Long.parseLong(epoch), new Revision(Long.parseLong(revision)));
                return new Announcement.Told(seen, signer);
            }
        } catch (IllegalArgumentException e) {
            throw Answers.invalid("?epoch= and ?revision= are numbers, not negative");
        }
        throw Answers.invalid("?epoch= and ?revision= belong together, and ?signer= to them: a thumbprint");
    }
}
