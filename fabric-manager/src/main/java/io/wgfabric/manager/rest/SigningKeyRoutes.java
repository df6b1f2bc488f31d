package io.wgfabric.manager.rest;

import io.wgfabric.api.FabricView;
import io.wgfabric.api.SigningKeyGenerations;
import io.wgfabric.api.SigningKeyType;
import io.wgfabric.core.manager.SigningKeyRotation;
import io.wgfabric.core.presence.PresenceTracker;
import io.wgfabric.core.wire.ApiRequests.RetireKeyRequest;
import io.wgfabric.core.wire.SigningKeyInfo;
import java.util.Arrays;
import java.util.Comparator;

/** The routes for the keys that sign join tokens, configurations and certificates. */
final class SigningKeyRoutes {

    private final SigningKeyRotation issuer;
    private final Core core;
    private final Answers answers;

    SigningKeyRoutes(Core core, Answers answers) {
        this.core = core;
        issuer = core.signing();
        this.answers = answers;
    }

    void list(Exchange exchange) {
        answers.laterRead(
                exchange,
                answers.newest(),
                read -> Answers.page(
                        exchange,
                        read,
                        Arrays.stream(SigningKeyType.values()).sorted(Comparator.comparing(SigningKeyType::text)),
                        SigningKeyType::text,
                        key -> rowOf(key, read.view().signingKeyGenerations(key), read.view(), core.presence())));
    }

    void rotate(Exchange exchange) {
        SigningKeyType key = key(exchange);
        answers.later(
                exchange,
                issuer.rotate(exchange.caller().actor(), Answers.requestId(exchange), key),
                200,
                keys -> row(key, keys));
    }

    private SigningKeyInfo row(SigningKeyType key, SigningKeyGenerations keys) {
        return rowOf(key, keys, core.fabric().view(), core.presence());
    }

    void retire(Exchange exchange) {
        SigningKeyType key = key(exchange);
        Integer generation = Answers.body(exchange, RetireKeyRequest.class).generation();
        if (generation == null) {
            throw Answers.invalid("'generation' of the old key is missing; GET /v1/signing-keys lists it as 'oldest'");
        }
        answers.later(
                exchange,
                issuer.retire(exchange.caller().actor(), Answers.requestId(exchange), key, generation),
                200,
                keys -> row(key, keys));
    }

    private static SigningKeyType key(Exchange exchange) {
        try {
            return SigningKeyType.parse(exchange.pathParam("key"));
        } catch (IllegalArgumentException e) {
            throw Answers.invalid(String.valueOf(e.getMessage()));
        }
    }

    private static SigningKeyInfo rowOf(
            SigningKeyType key, SigningKeyGenerations keys, FabricView view, PresenceTracker presence) {
        Integer behind = key == SigningKeyType.AUTHORITY ? behind(keys.used(), view, presence) : null;
        String state = keys.isStable() ? "at-rest" : keys.used() < keys.newest() ? "next-known" : "old-kept";
        return new SigningKeyInfo(key.text(), state, keys.oldest(), keys.used(), keys.newest(), keys.since(), behind);
    }

    /**
     * Counts the nodes that are not known to have a certificate of the authority that is used. The nodes say that
     * themselves; one that was not heard counts too.
     */
    private static int behind(int used, FabricView view, PresenceTracker presence) {
        return (int) view.nodes().stream()
                .filter(node -> !node.isDevice()
                        && !presence.last(node.id())
                                .map(sighting -> Integer.valueOf(used)
                                        .equals(sighting.heartbeat().authority()))
                                .orElse(false))
                .count();
    }
}
