package io.wgfabric.manager.rest;

import io.wgfabric.api.FabricView;
import io.wgfabric.api.security.SigningKeyGenerations;
import io.wgfabric.api.security.SigningKeyType;
import io.wgfabric.core.manager.SigningKeyRotation;
import io.wgfabric.core.presence.NodePresenceTracker;
import io.wgfabric.core.wire.ApiRequests.RetireKeyRequest;
import io.wgfabric.core.wire.SigningKeyInfo;
import io.wgfabric.manager.rest.routing.RestEndpointHelper;
import io.wgfabric.manager.rest.routing.RestExchange;
import java.util.Arrays;
import java.util.Comparator;

/** REST endpoints for the keys that sign join tokens, netmaps and certificates. */
final class SigningKeyResource {

    private final SigningKeyRotation rotation;
    private final RestApiContext context;
    private final RestEndpointHelper support;

    SigningKeyResource(RestApiContext context, RestEndpointHelper support) {
        this.context = context;
        rotation = context.signing();
        this.support = support;
    }

    void list(RestExchange exchange) {
        support.respondToRead(
                exchange,
                support.readLatest(),
                read -> RestEndpointHelper.page(
                        exchange,
                        read,
                        Arrays.stream(SigningKeyType.values()).sorted(Comparator.comparing(SigningKeyType::text)),
                        SigningKeyType::text,
                        key -> rowOf(key, read.view().signingKeyGenerations(key), read.view(), context.presence())));
    }

    void rotate(RestExchange exchange) {
        SigningKeyType key = parseKey(exchange);
        support.respondAsync(
                exchange,
                rotation.rotate(exchange.caller().actor(), RestEndpointHelper.requestId(exchange), key),
                200,
                keys -> row(key, keys));
    }

    private SigningKeyInfo row(SigningKeyType key, SigningKeyGenerations keys) {
        return rowOf(key, keys, context.fabric().view(), context.presence());
    }

    void retire(RestExchange exchange) {
        SigningKeyType key = parseKey(exchange);
        Integer generation =
                RestEndpointHelper.parseBody(exchange, RetireKeyRequest.class).generation();
        if (generation == null) {
            throw RestEndpointHelper.invalid("field 'generation' is required; set it to the 'oldest' value"
                    + " that GET /v1/signing-keys lists for the key to retire");
        }
        support.respondAsync(
                exchange,
                rotation.retire(exchange.caller().actor(), RestEndpointHelper.requestId(exchange), key, generation),
                200,
                keys -> row(key, keys));
    }

    private static SigningKeyType parseKey(RestExchange exchange) {
        try {
            return SigningKeyType.parse(exchange.pathParam("key"));
        } catch (IllegalArgumentException e) {
            throw RestEndpointHelper.invalid(String.valueOf(e.getMessage()));
        }
    }

    private static SigningKeyInfo rowOf(
            SigningKeyType key, SigningKeyGenerations keys, FabricView view, NodePresenceTracker presence) {
        Integer outdatedNodes =
                key == SigningKeyType.AUTHORITY ? countOutdatedNodes(keys.used(), view, presence) : null;
        String state = keys.isStable() ? "at-rest" : keys.used() < keys.newest() ? "next-known" : "old-kept";
        return new SigningKeyInfo(
                key.text(), state, keys.oldest(), keys.used(), keys.newest(), keys.since(), outdatedNodes);
    }

    /**
     * Counts the nodes not known to have a certificate from the active CA. Nodes report this in heartbeats, so a node
     * without a heartbeat is counted too.
     */
    private static int countOutdatedNodes(int activeGeneration, FabricView view, NodePresenceTracker presence) {
        return (int) view.nodes().stream()
                .filter(node -> !node.isDevice()
                        && !presence.last(node.id())
                                .map(last -> Integer.valueOf(activeGeneration)
                                        .equals(last.heartbeat().authority()))
                                .orElse(false))
                .count();
    }
}
