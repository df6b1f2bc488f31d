package io.wgfabric.api.node;

import io.wgfabric.api.common.Revision;
import java.time.Instant;

/**
 * An in-progress rotation of a node's WireGuard keys. A second (spare) interface avoids packet loss. The rotation
 * replaces the keys of both interfaces. All pairs normally use the main interface. The rotating node passes through
 * these phases:
 *
 * <ol>
 *   <li>{@link Phase#WAITING}: another rotation is in progress. All waiting rotations start as one batch.
 *   <li>{@link Phase#REKEY_SPARE}: the node generates and publishes a new key for its idle spare interface.
 *   <li>{@link Phase#READY}: the key is published, and the node waits for the rest of its batch.
 *   <li>{@link Phase#MOVE_OUT}: each of the node's pairs completes a handshake on the spare interface, then both ends
 *       switch to it.
 *   <li>{@link Phase#REKEY_MAIN}: all pairs have switched. The node generates and publishes a new key for its idle main
 *       interface.
 *   <li>{@link Phase#MOVE_BACK}: the main interface takes the new key, and each pair completes a handshake on it and
 *       switches back. This ends the rotation.
 * </ol>
 *
 * @param began when the rotation was requested
 * @param since the revision at which the current phase started; nodes that have converged on it have completed the
 *     phase
 */
public record KeyRotation(Phase phase, Instant began, Revision since) {

    public enum Phase {
        WAITING,
        REKEY_SPARE,
        READY,
        MOVE_OUT,
        REKEY_MAIN,
        MOVE_BACK
    }

    /** Returns whether the rotating node should send traffic over its second (spare) WireGuard interface. */
    public boolean isOnSpare() {
        return phase == Phase.MOVE_OUT || phase == Phase.REKEY_MAIN;
    }

    /** Returns whether this key rotation currently uses a second WireGuard interface. Peers then need one too. */
    public boolean usesSpare() {
        return isOnSpare() || phase == Phase.MOVE_BACK;
    }
}
