package io.wgfabric.manager.internal.configs;

import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.NODE;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.PENDING;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.GET;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.route;
import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.invalid;
import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.overloaded;
import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.unavailable;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.manager.internal.rest.routing.ApiCallerIdentity;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.ApiTag;
import io.wgfabric.manager.internal.rest.routing.RestBody;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Handles {@code GET /v1/watch}, which streams netmap updates as JSON lines. */
public final class NetmapStreamResource {
    /** The length of a signing key's thumbprint: SHA-256 in Base64url. */
    private static final int MAX_SIGNER_LENGTH = 43;

    private final NetmapUpdateSender broadcaster;
    private final LongConsumer deliveryTimer;

    /** @param deliveryTimer records the nanoseconds from publishing an update until it is sent to a node */
    public NetmapStreamResource(NetmapUpdateSender broadcaster, LongConsumer deliveryTimer) {
        this.broadcaster = broadcaster;
        this.deliveryTimer = deliveryTimer;
    }

    public List<ApiRoute> routes() {
        return List.of(route(GET, "/v1/watch", this::watch, NODE, PENDING)
                .named(ApiTag.AGENT, "watchNetmap")
                .describedAs("Streams netmap updates as JSON lines.")
                .query(
                        "epoch",
                        long.class,
                        "Epoch of the latest netmap that the node has seen. The epoch increases"
                                + " when the cluster is recovered or restored from a backup.")
                .query(
                        "revision",
                        long.class,
                        "Revision of the latest netmap that the node has seen; the stream resumes from it.")
                .query(
                        "signer",
                        String.class,
                        "Thumbprint of the key that signed the node's latest netmap. If it matches the"
                                + " current signing key, the manager can send only the changes;"
                                + " otherwise it sends a full netmap.")
                .query(
                        "digest",
                        String.class,
                        "Hexadecimal digest of that netmap, by which a restarted manager recognizes it.")
                .produces("application/x-ndjson"));
    }

    private RestBody watch(RestExchange exchange) {
        NetmapUpdate.WatchPosition position = parsePosition(exchange);
        String unavailableReason = broadcaster.unavailableReason();
        if (unavailableReason != null) {
            throw unavailable(unavailableReason);
        }
        if (!(exchange.caller() instanceof ApiCallerIdentity.Member member)
                || !broadcaster.hasRoom(member.node().id())) {
            throw overloaded("this manager has reached its watch stream limit; try another manager");
        }

        X509Certificate certificate = Objects.requireNonNull(exchange.request().certificates())[0];
        int caGeneration = broadcaster.caGenerationOf(certificate);

        NodeId node = member.node().id();
        Instant expires = certificate.getNotAfter().toInstant();
        return new RestBody.Streaming("application/x-ndjson", output -> {
            NetmapStream stream = new NetmapStream(
                    node,
                    position,
                    expires,
                    caGeneration,
                    output,
                    broadcaster.writers(),
                    deliveryTimer,
                    broadcaster::remove);
            output.onDisconnect(stream::end);
            broadcaster.add(stream);
        });
    }

    /** Parses the node's current netmap version from the request. Returns {@code NONE} if the request has none. */
    private static NetmapUpdate.WatchPosition parsePosition(RestExchange exchange) {
        String epoch = exchange.queryParam("epoch");
        String revision = exchange.queryParam("revision");
        String signer = exchange.queryParam("signer");
        if (epoch == null && revision == null && signer == null) {
            return NetmapUpdate.WatchPosition.NONE;
        }
        try {
            if (epoch != null && revision != null && (signer == null || signer.length() <= MAX_SIGNER_LENGTH)) {
                StateVersion version = new StateVersion(Long.parseLong(epoch), new Revision(Long.parseLong(revision)));
                return new NetmapUpdate.WatchPosition(version, signer, parseDigest(exchange.queryParam("digest")));
            }
        } catch (IllegalArgumentException e) {
            throw invalid("query parameters 'epoch' and 'revision' must be non-negative integers");
        }
        throw invalid(
                epoch == null || revision == null
                        ? "to resume the stream, set both query parameters 'epoch' and 'revision'"
                        : "query parameter 'signer' must be at most " + MAX_SIGNER_LENGTH + " characters");
    }

    private static @Nullable Bytes parseDigest(@Nullable String hex) {
        if (hex != null && !hex.matches("[0-9a-f]{64}")) {
            throw invalid("query parameter 'digest' must be 64 lowercase hexadecimal digits");
        }
        return hex == null ? null : Bytes.of(HexFormat.of().parseHex(hex));
    }
}
