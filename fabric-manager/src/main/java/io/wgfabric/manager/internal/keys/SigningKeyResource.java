package io.wgfabric.manager.internal.keys;

import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ADMIN;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.MANAGER;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.VIEWER;
import static io.wgfabric.manager.internal.rest.routing.ApiParameter.path;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.GET;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.POST;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.route;
import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.validated;

import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.internal.state.SigningKeyVersions;
import io.wgfabric.api.keys.SigningKeyInfo;
import io.wgfabric.api.keys.SigningKeyInfo.State;
import io.wgfabric.client.internal.keys.KeyMessages.CaBundle;
import io.wgfabric.client.internal.keys.KeyMessages.RetireKeyRequest;
import io.wgfabric.core.internal.crypto.PemFiles;
import io.wgfabric.core.internal.keys.KeyCommands.RetireSigningKey;
import io.wgfabric.manager.internal.context.RestApiDependencies;
import io.wgfabric.manager.internal.rest.routing.ApiParameter;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.ApiTag;
import io.wgfabric.manager.internal.rest.routing.Page;
import io.wgfabric.manager.internal.rest.routing.ReadResult;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** REST endpoints for the keys that sign join tokens, netmaps and certificates. */
public final class SigningKeyResource {
    private static final ApiParameter KEY_TYPE = path("key", SigningKeyType.class, "Type of the signing key.");

    private final RestApiDependencies context;

    public SigningKeyResource(RestApiDependencies context) {
        this.context = context;
    }

    public List<ApiRoute> routes() {
        return List.of(
                route(GET, "/v1/ca", this::caBundle, VIEWER, MANAGER)
                        .named(ApiTag.KEYS, "getCaBundle")
                        .describedAs("Returns the cluster's CA certificates.")
                        .returns(CaBundle.class),
                route(GET, "/v1/signing-keys", this::list, VIEWER, MANAGER)
                        .named(ApiTag.KEYS, "listSigningKeys")
                        .describedAs("Lists the keys that sign join tokens, netmaps and certificates.")
                        .returnsPage(SigningKeyInfo.class),
                route(POST, "/v1/signing-keys/{key}/rotate", this::rotate, ADMIN)
                        .named(ApiTag.KEYS, "rotateSigningKey")
                        .describedAs("Starts a signing key rotation, which then completes automatically.")
                        .parameter(KEY_TYPE)
                        .returns(SigningKeyInfo.class),
                route(POST, "/v1/signing-keys/{key}/retire", this::retire, ADMIN)
                        .named(ApiTag.KEYS, "retireSigningKey")
                        .describedAs("Retires the old signing key immediately, invalidating everything it signed.")
                        .parameter(KEY_TYPE)
                        .accepts(RetireKeyRequest.class)
                        .returns(SigningKeyInfo.class));
    }

    private Page<SigningKeyInfo> list(RestExchange exchange) {
        ReadResult read = exchange.read();
        FabricStateView view = read.view();
        Stream<SigningKeyType> keys =
                Stream.of(SigningKeyType.values()).sorted(Comparator.comparing(SigningKeyType::text));
        return exchange.page(read, keys, SigningKeyType::text, key -> row(key, view.signingKeyGenerations(key), view));
    }

    private CaBundle caBundle(RestExchange exchange) {
        return new CaBundle(PemFiles.format(
                TrustBundle.of(Netmap.caCertificates(exchange.read().view())).trustedCas()));
    }

    private SigningKeyInfo rotate(RestExchange exchange) {
        SigningKeyType key = parseKey(exchange);
        SigningKeyVersions keys = context.signing().rotate(exchange.call(), key);
        return row(key, keys, context.fabric().view());
    }

    private SigningKeyInfo retire(RestExchange exchange) {
        SigningKeyType key = parseKey(exchange);
        int generation = exchange.parseBody(RetireKeyRequest.class).generation();
        exchange.call().submit(new RetireSigningKey(key, generation));
        FabricStateView view = context.fabric().view();
        return row(key, view.signingKeyGenerations(key), view);
    }

    private static SigningKeyType parseKey(RestExchange exchange) {
        return validated(() -> SigningKeyType.parse(exchange.pathParam("key")));
    }

    private SigningKeyInfo row(SigningKeyType key, SigningKeyVersions keys, FabricStateView view) {
        Integer outdatedNodes = key == SigningKeyType.CA ? countOutdatedNodes(keys.active(), view) : null;
        State state =
                keys.isStable() ? State.STABLE : keys.active() < keys.newest() ? State.PUBLISHING : State.RETIRING;
        return new SigningKeyInfo(
                key.text(), state.text(), keys.oldest(), keys.active(), keys.newest(), keys.since(), outdatedNodes);
    }

    /**
     * Counts the nodes that may still use a certificate from an old CA. Their heartbeats have not reported a
     * certificate from the active CA.
     */
    private int countOutdatedNodes(int activeGeneration, FabricStateView view) {
        return (int) view.nodes().stream()
                .filter(Node::hasAgent)
                .map(node -> context.presence().last(node.id()))
                .filter(last -> last.isEmpty() || last.get().heartbeat().caGeneration() != activeGeneration)
                .count();
    }
}
