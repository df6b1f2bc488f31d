package io.wgfabric.api.internal.state;

import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.TextEnum;
import java.time.Instant;

/**
 * An in-progress rotation of a node's WireGuard keys. It replaces the keys of both interfaces. Tunnels normally use the
 * main interface, and move to the spare one meanwhile to avoid packet loss.
 *
 * @param phase the step that the rotation has reached
 * @param started when the rotation was requested
 * @param phaseRevision the revision at which the current phase started; nodes that have converged on it have completed the
 *     phase
 */
public record KeyRotation(Phase phase, Instant started, Revision phaseRevision) {

    /** The phases of a key rotation, in the order in which a node passes through them. */
    public enum Phase implements TextEnum {
        /** Another rotation is in progress. All waiting rotations start as one batch. */
        WAITING,
        /** The node generates and publishes a new key for its idle spare interface. */
        REKEY_SPARE,
        /** The key is published, and the node waits for the rest of its batch. */
        READY,
        /** Each of the node's pairs completes a handshake on the spare interface, then both ends switch to it. */
        MOVE_OUT,
        /** All pairs have switched. The node generates and publishes a new key for its idle main interface. */
        REKEY_MAIN,
        /** The main interface takes the new key, and each pair completes a handshake on it and switches back. */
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
