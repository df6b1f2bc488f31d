package io.wgfabric.agent.internal.wireguard;

import io.netty.buffer.ByteBuf;

/** The type of a WireGuard message (WireGuard paper, section 5.4). */
public enum WireGuardMessageType {
    INITIATION,
    RESPONSE,
    COOKIE_REPLY,
    DATA,
    /** Not a WireGuard message. */
    NONE;

    /** The size of a data message without content. */
    public static final int KEEPALIVE_BYTES = 32;

    private static final int INITIATION_BYTES = 148;

    /** Classifies the readable bytes by their first four, a little-endian integer. */
    public static WireGuardMessageType of(ByteBuf message) {
        if (message.readableBytes() < KEEPALIVE_BYTES) {
            return NONE;
        }
        return switch (message.getIntLE(message.readerIndex())) {
            case 1 -> message.readableBytes() == INITIATION_BYTES ? INITIATION : NONE;
            case 2 -> RESPONSE;
            case 3 -> COOKIE_REPLY;
            case 4 -> DATA;
            default -> NONE;
        };
    }
}
