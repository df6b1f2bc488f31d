package io.wgfabric.core.manager;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.ClusterId;
import io.wgfabric.api.Event;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.SealingKeyState;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.crypto.ManagerKey;
import io.wgfabric.core.crypto.Sealer;
import io.wgfabric.core.replica.ReplicatedFabric;
import io.wgfabric.core.state.InternalCommand.RotateSealingKey;
import java.util.Arrays;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Rotates the sealing key: makes a random key, seals all secrets again under it, and gives it to each active manager
 * alone. A manager that was removed before knows no key that opens what is sealed from then on. Thread-safe.
 */
public final class SealingKeyRotation {
    private final ReplicatedFabric fabric;
    private final Function<FabricView, Bytes> sealingKey;

    /** @param sealingKey gives the key that opens the secrets of a view */
    public SealingKeyRotation(ReplicatedFabric fabric, Function<FabricView, Bytes> sealingKey) {
        this.fabric = fabric;
        this.sealingKey = sealingKey;
    }

    /**
     * Rotates the sealing key. Completes with the state of the key after that, or exceptionally with {@link
     * io.wgfabric.api.RejectedException} if the rotation is refused; then nothing was changed. A repeat under the same
     * request id gets the first answer.
     */
    public CompletionStage<SealingKeyState> rotate(Actor actor, RequestId request) {
        return fabric.submitOrRecall(actor, request, this::command).thenApply(outcome -> sealing(outcome.orThrow()));
    }

    /**
     * Returns the sealing of the generation that was made; the managers that have it are those that have the newest,
     * should there be one by now.
     */
    private SealingKeyState sealing(Outcome outcome) {
        if (outcome instanceof Outcome.Accepted accepted) {
            for (Event event : accepted.events()) {
                if (event instanceof Event.SealingKeyRotated rotated) {
                    return new SealingKeyState(
                            rotated.generation(),
                            fabric.view().sealingKeyState().wrapped());
                }
            }
        }
        throw ReplicatedFabric.reused();
    }

    private RotateSealingKey command(FabricView view) {
        ClusterId cluster = view.cluster()
                .orElseThrow(() -> new CryptoException("there is no cluster yet"))
                .id();
        int generation = view.sealingKeyState().generation() + 1;
        byte[] oldKey = sealingKey.apply(view).toArray();
        byte[] newKey = Sealer.generateKey();
        try {
            Sealer before = new Sealer(oldKey);
            Sealer after = new Sealer(newKey);
            TreeMap<String, Bytes> secrets = new TreeMap<>();
            view.sealedSecrets().forEach((name, ciphertext) -> {
                byte[] secret = before.unseal(name, ciphertext);
                secrets.put(name, after.seal(name, secret));
                Arrays.fill(secret, (byte) 0);
            });
            TreeMap<NodeId, Bytes> wrapped = new TreeMap<>();
            for (Node node : view.nodes()) {
                Bytes key = node.services() == null ? null : node.services().key();
                // The machine refuses if a manager has told no key, and names it.
                if (key != null && node.isActive()) {
                    wrapped.put(node.id(), ManagerKey.wrap(key, purpose(cluster, node.id(), generation), newKey));
                }
            }
            return new RotateSealingKey(generation, secrets, wrapped);
        } finally {
            Arrays.fill(oldKey, (byte) 0);
            Arrays.fill(newKey, (byte) 0);
        }
    }

    /** Names the place of a wrapped key, so that it is good in no other. */
    private static String purpose(ClusterId cluster, NodeId node, int generation) {
        return "sealing key of " + cluster + ", generation " + generation + ", for " + node;
    }

    /**
     * Opens the sealing key of a view as it was wrapped for a manager; null if it was not. The caller wipes it.
     *
     * @throws CryptoException if it is not for this manager's key
     */
    public static byte @Nullable [] unwrap(FabricView view, NodeId self, ManagerKey key) {
        Bytes wrapped = view.sealingKeyState().wrapped().get(self);
        if (wrapped == null || view.cluster().isEmpty()) {
            return null;
        }
        return key.unwrap(
                purpose(view.cluster().get().id(), self, view.sealingKeyState().generation()), wrapped);
    }

    /** Whether a key opens every secret of a view. */
    public static boolean opens(FabricView view, byte[] key) {
        Sealer sealer = new Sealer(key);
        try {
            view.sealedSecrets().forEach((name, ciphertext) -> Arrays.fill(sealer.unseal(name, ciphertext), (byte) 0));
            return true;
        } catch (CryptoException e) {
            return false;
        }
    }
}
