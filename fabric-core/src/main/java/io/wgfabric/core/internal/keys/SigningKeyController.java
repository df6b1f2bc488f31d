package io.wgfabric.core.internal.keys;

import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.internal.state.SigningKeyVersions;
import io.wgfabric.api.tokens.TokenInfo;
import io.wgfabric.core.internal.command.CommandSubmitter;
import io.wgfabric.core.internal.keys.KeyCommands.ActivateSigningKey;
import io.wgfabric.core.internal.keys.KeyCommands.RetireSigningKey;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.CertificateRenewalPolicy;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Drives signing key rotations to completion. An admin starts a rotation; this class then submits one command at a
 * time.
 */
public final class SigningKeyController {
    /** How long a new signing key is published before it becomes active. Connected managers learn of it much sooner. */
    static final Duration KEY_ACTIVATION_DELAY = Duration.ofSeconds(5);

    /** How long the previous netmap signing key stays trusted after a rotation. Lagging managers may still use it. */
    static final Duration NETMAP_KEY_OVERLAP = Duration.ofMinutes(1);

    /** How long the previous CA stays trusted after a rotation. This lets offline nodes still renew certificates. */
    static final Duration CA_OVERLAP =
            CertificateAuthority.NODE_CERT_LIFETIME.plus(CertificateRenewalPolicy.GRACE_PERIOD);

    private final CommandSubmitter submitter;
    private final InstantSource clock;
    private CompletionStage<?> pending = CompletableFuture.completedFuture(null);

    public SigningKeyController(CommandSubmitter submitter, InstantSource clock) {
        this.submitter = submitter;
        this.clock = clock;
    }

    public void reconcile(FabricStateView view) {
        for (SigningKeyType key : SigningKeyType.values()) {
            advance(view, key);
        }
    }

    private void advance(FabricStateView view, SigningKeyType key) {
        SigningKeyVersions keys = view.signingKeyGenerations(key);
        if (keys.isStable() || !pending.toCompletableFuture().isDone()) {
            return;
        }
        String requestId = "signing-key:" + key.text() + ":" + keys.oldest() + ":" + view.revision();
        if (keys.active() < keys.newest()) {
            if (!clock.instant().isBefore(keys.since().plus(KEY_ACTIVATION_DELAY))) {
                pending = submitter.submit(requestId, new ActivateSigningKey(key, keys.newest()));
            }
        } else if (canRetire(view, key, keys)) {
            pending = submitter.submit(requestId, new RetireSigningKey(key, keys.oldest()));
        }
    }

    /** Returns whether the previous signing key can be retired. Nothing that is still valid may depend on that key. */
    private boolean canRetire(FabricStateView view, SigningKeyType key, SigningKeyVersions keys) {
        return switch (key) {
            case NETMAP -> hasOverlapElapsed(keys, NETMAP_KEY_OVERLAP);
            case TOKEN -> hasNoUsableToken(view, keys.since());
            case CA -> hasOverlapElapsed(keys, CA_OVERLAP) && hasNoUsableToken(view, keys.since());
        };
    }

    private boolean hasOverlapElapsed(SigningKeyVersions keys, Duration overlap) {
        return !clock.instant().isBefore(keys.since().plus(overlap));
    }

    /** Returns whether every join token created up to the given time is expired, revoked or used up. */
    private boolean hasNoUsableToken(FabricStateView view, Instant createdUntil) {
        Instant now = clock.instant();
        return view.tokens().stream()
                // An exchanged token is used at once, or not at all.
                .filter(token -> !token.isExchanged()
                        || token.created().plus(ClusterLimits.ENROLLMENT_TTL).isAfter(now))
                .filter(token -> !token.created().isAfter(createdUntil))
                .map(token -> token.stateAt(now))
                .noneMatch(state -> state == TokenInfo.State.VALID || state == TokenInfo.State.NOT_YET_VALID);
    }
}
