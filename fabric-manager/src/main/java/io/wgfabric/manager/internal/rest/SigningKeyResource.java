package io.wgfabric.manager.internal.rest;

import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.validated;

import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.internal.state.SigningKeyVersions;
import io.wgfabric.core.internal.crypto.PemFiles;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.RetireKeyRequest;
import io.wgfabric.manager.internal.rest.messages.CaBundle;
import io.wgfabric.manager.internal.rest.messages.SigningKeyInfo;
import io.wgfabric.manager.internal.rest.messages.SigningKeyInfo.State;
import io.wgfabric.manager.internal.rest.routing.AsyncRestResponder;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.util.Comparator;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** REST endpoints for the keys that sign join tokens, netmaps and certificates. */
final class SigningKeyResource {

    private final RestApiDependencies context;
    private final AsyncRestResponder support;

    SigningKeyResource(RestApiDependencies context, AsyncRestResponder support) {
        this.context = context;
        this.support = support;
    }

    void list(RestExchange exchange) {
        support.respondToRead(exchange, read -> {
            FabricStateView view = read.view();
            Stream<SigningKeyType> keys =
                    Stream.of(SigningKeyType.values()).sorted(Comparator.comparing(SigningKeyType::text));
            return exchange.page(
                    read, keys, SigningKeyType::text, key -> row(key, view.signingKeyGenerations(key), view));
        });
    }

    void caBundle(RestExchange exchange) {
        support.respondToRead(
                exchange,
                read -> new CaBundle(PemFiles.format(
                        TrustBundle.of(Netmap.caCertificates(read.view())).trustedCas())));
    }

    void rotate(RestExchange exchange) {
        SigningKeyType key = parseKey(exchange);
        respond(exchange, key, context.signing().rotate(exchange.actor(), exchange.requestId(), key));
    }

    private void respond(RestExchange exchange, SigningKeyType key, CompletionStage<SigningKeyVersions> change) {
        support.respondAsync(
                exchange, change, 200, keys -> row(key, keys, context.fabric().view()));
    }

    void retire(RestExchange exchange) {
        SigningKeyType key = parseKey(exchange);
        int generation = exchange.parseBody(RetireKeyRequest.class).generation();
        respond(exchange, key, context.signing().retire(exchange.actor(), exchange.requestId(), key, generation));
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
