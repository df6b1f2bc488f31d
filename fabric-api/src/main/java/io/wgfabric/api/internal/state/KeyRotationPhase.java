package io.wgfabric.api.internal.state;

import io.wgfabric.api.common.TextEnum;

/** The phases of a key rotation, in the order in which a node passes through them. */
public enum KeyRotationPhase implements TextEnum {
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
