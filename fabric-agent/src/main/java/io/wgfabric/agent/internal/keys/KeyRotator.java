package io.wgfabric.agent.internal.keys;

import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.node.WireGuardKeys;
import io.wgfabric.protocol.internal.wire.PublishKeyRequest;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.security.SecureRandom;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Performs this node's part of a WireGuard key rotation. It generates, persists and publishes the new keys. The
 * reconcile thread advances the rotation, and all requests run on the reporter thread.
 */
public final class KeyRotator {
    private static final Logger LOGGER = System.getLogger(KeyRotator.class.getName());

    private final LocalNodeStore store;
    private final ControlPlaneClient client;
    private final ScheduledExecutorService executor;
    private final AtomicBoolean publishing = new AtomicBoolean();
    private volatile WireGuardKeys keys;

    public KeyRotator(LocalNodeStore store, ControlPlaneClient client, ScheduledExecutorService executor)
            throws IOException {
        this.store = store;
        this.client = client;
        this.executor = executor;
        keys = store.keyStore().keys();
    }

    /** Returns the current keys. Thread-safe. */
    public WireGuardKeys keys() {
        return keys;
    }

    /**
     * Advances the key rotation by one step. New keys are persisted before use, so that a restarted agent recognizes
     * every key on its interfaces.
     */
    public void advance(Member self, ObservedWireGuardState actual) throws IOException {
        WireGuardKeys updated = keysForPhase(keys, self, actual, () -> PrivateKey.generate(new SecureRandom()));
        if (!updated.equals(keys)) {
            store.keyStore().saveKeys(updated);
            keys = updated;
        }
    }

    /**
     * Sends this node's new public key to a manager during a key rotation, without blocking. Call it on every pass that
     * has no changes to apply, which also retries a failed request.
     */
    public void publishNextKey(Member self, ObservedWireGuardState actual) {
        for (InterfaceSlot slot : InterfaceSlot.values()) {
            PrivateKey next = keys.next(slot);
            boolean rekeying = KeySelector.phase(self) == KeySelector.rekeyPhase(slot);
            boolean ready = slot == InterfaceSlot.MAIN
                    || (next != null
                            && Objects.equals(next.publicKey(), actual.spare().publicKey()));
            if (rekeying && next != null && ready && publishing.compareAndSet(false, true)) {
                PublicKey key = next.publicKey();
                executor.execute(() -> sendKey(self.id(), slot, key));
            }
        }
    }

    private void sendKey(NodeId node, InterfaceSlot slot, PublicKey key) {
        try {
            var request = new PublishKeyRequest(slot, key);
            String requestId = UUID.randomUUID().toString();
            client.call("POST", "/v1/nodes/" + node + "/keys", request, Void.class, requestId);
        } catch (ControlPlaneException e) {
            // A pass that runs before the netmap lists the key publishes it again.
            Level level = e.is(ProblemType.ROTATION_WRONG_PHASE) ? Level.DEBUG : Level.INFO;
            LOGGER.log(level, "Failed to publish the new WireGuard key; retrying: {0}", e.getMessage());
        } finally {
            publishing.set(false);
        }
    }

    /**
     * Requests a key rotation if this node has lost a private key. The netmap then lists a public key that the node
     * cannot use, for example after a restore.
     */
    public void rotateIfKeysMissing(@Nullable Member self) {
        if (self != null && KeySelector.isMissingKeys(self, keys)) {
            LOGGER.log(Level.WARNING, "A WireGuard private key of this node is missing; requesting a key rotation");
            client.call("POST", "/v1/nodes/" + self.id() + "/rotate", null, Void.class);
        }
    }

    /**
     * Returns the keys that the current phase of a key rotation requires. An interface's next key is generated when its
     * phase starts. It is promoted once published, or discarded if the phase ends first. An outgoing key is kept while
     * the interface still uses it, because a restarted agent recognizes its own interface by that key.
     */
    static WireGuardKeys keysForPhase(
            WireGuardKeys keys, Netmap.Member self, ObservedWireGuardState actual, Supplier<PrivateKey> keyGenerator) {
        WireGuardKeys result = keys;
        for (InterfaceSlot slot : InterfaceSlot.values()) {
            PrivateKey key = keys.next(slot);
            boolean rekeying = KeySelector.phase(self) == KeySelector.rekeyPhase(slot);
            if (key == null) {
                result = rekeying ? result.withNext(slot, keyGenerator.get()) : result;
            } else if (self.keys().key(slot).equals(key.publicKey())) {
                result = isInstalled(actual, slot, keys.current(slot)) ? result : result.promoted(slot);
            } else if (!rekeying && !isInstalled(actual, slot, key)) {
                result = result.withNext(slot, null);
            }
        }
        return result;
    }

    private static boolean isInstalled(ObservedWireGuardState actual, InterfaceSlot slot, PrivateKey key) {
        int index = slot == InterfaceSlot.MAIN ? ObservedWireGuardState.MAIN : ObservedWireGuardState.SPARE;
        return Objects.equals(actual.slot(index).publicKey(), key.publicKey());
    }
}
