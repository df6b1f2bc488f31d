package io.wgfabric.raft.net;

/** The type of a frame on a connection between members. The codes are part of the wire format and must not change. */
enum FrameType {
    /** A {@link RaftMemberHandshake}, the first frame that each side sends. */
    HANDSHAKE(1),
    /** A keepalive reply. It can answer any frame and needs no reply itself. */
    PONG(2),
    /** A keepalive probe that requests a reply. */
    PING(3),
    ADDRESSES(4),
    RAFT(5),
    /** Never sent, and ignored on receipt. Older managers send it during a rolling upgrade. */
    OBSOLETE(6);

    private final int code;

    FrameType(int code) {
        this.code = code;
    }

    int code() {
        return code;
    }

    static FrameType of(int code) {
        for (FrameType type : values()) {
            if (type.code == code) {
                return type;
            }
        }
        throw new IllegalArgumentException("unknown frame type " + code);
    }
}
