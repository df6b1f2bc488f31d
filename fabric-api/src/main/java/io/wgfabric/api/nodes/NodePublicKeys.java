package io.wgfabric.api.nodes;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.PublicKey;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A node's WireGuard public keys. Each belongs to one interface; the spare interface carries traffic during key
 * rotation. An agent's two keys differ; a device has the same key in both slots.
 *
 * @param main the key of the interface that normally carries traffic
 * @param spare the key of the interface that carries traffic during key rotation
 * @param mainPskGeneration the PSK generation of the main key; null for no PSK
 * @param sparePskGeneration the PSK generation of the spare key; null for no PSK
 */
public record NodePublicKeys(
        PublicKey main,
        PublicKey spare,
        @Nullable Integer mainPskGeneration,
        @Nullable Integer sparePskGeneration) {

    public NodePublicKeys {
        Objects.requireNonNull(main);
        Objects.requireNonNull(spare);

        if ((mainPskGeneration != null && mainPskGeneration < 1)
                || (sparePskGeneration != null && sparePskGeneration < 1)) {
            throw new IllegalArgumentException("pre-shared key version must be at least 1");
        }
    }

    /** Creates an instance for a node that uses no WireGuard pre-shared keys. */
    public NodePublicKeys(PublicKey main, PublicKey spare) {
        this(main, spare, null, null);
    }

    /**
     * Validates the role and keys of a node that runs an agent.
     *
     * @throws IllegalArgumentException if the role is {@link NodeRole#DEVICE} or the two keys are equal
     */
    public void requireValidForAgent(NodeRole role) {
        if (role == NodeRole.DEVICE) {
            throw new IllegalArgumentException(
                    "an agent cannot join with the role 'device'; add a device instead of joining it");
        }
        if (main.equals(spare)) {
            throw new IllegalArgumentException(
                    "a node needs two different WireGuard public keys: a main key, and a spare"
                            + " key for use during key rotation");
        }
    }

    public PublicKey key(InterfaceSlot slot) {
        return slot == InterfaceSlot.MAIN ? main : spare;
    }

    /** Returns the pre-shared key (PSK) version of a WireGuard interface. 0 if the interface uses no PSKs. */
    public int generation(InterfaceSlot slot) {
        Integer generation = slot == InterfaceSlot.MAIN ? mainPskGeneration : sparePskGeneration;
        return generation == null ? 0 : generation;
    }

    /** Returns a copy with a new key for the given WireGuard interface. A PSK generation of 0 means no PSK. */
    public NodePublicKeys withKey(InterfaceSlot slot, PublicKey key, int generation) {
        Integer storedGeneration = nullIfZero(generation);
        return slot == InterfaceSlot.MAIN
                ? new NodePublicKeys(key, spare, storedGeneration, sparePskGeneration)
                : new NodePublicKeys(main, key, mainPskGeneration, storedGeneration);
    }

    /**
     * Returns a copy with the given pre-shared key (PSK) version. This is the version of the cluster's PSK secret; 0
     * disables PSKs.
     */
    public NodePublicKeys withGeneration(int generation) {
        return new NodePublicKeys(main, spare, nullIfZero(generation), nullIfZero(generation));
    }

    private static @Nullable Integer nullIfZero(int generation) {
        return generation == 0 ? null : generation;
    }
}
