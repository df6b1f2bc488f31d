package io.wgfabric.api.internal.state;

import io.wgfabric.api.common.Revision;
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
public record KeyRotation(KeyRotationPhase phase, Instant started, Revision phaseRevision) {

    /** Returns whether the rotating node should send traffic over its second (spare) WireGuard interface. */
    public boolean isOnSpare() {
        return phase == KeyRotationPhase.MOVE_OUT || phase == KeyRotationPhase.REKEY_MAIN;
    }

    /** Returns whether this key rotation currently uses a second WireGuard interface. Peers then need one too. */
    public boolean usesSpare() {
        return isOnSpare() || phase == KeyRotationPhase.MOVE_BACK;
    }
}
