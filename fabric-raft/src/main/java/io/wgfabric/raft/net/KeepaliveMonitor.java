package io.wgfabric.raft.net;

/**
 * Detects whether the remote end of a connection is alive. Each end replies promptly to any data, with an empty frame
 * if necessary, and keeps replying while a large frame arrives. Silence therefore means a dead link rather than a slow
 * one, even if TCP is still retransmitting. Times are monotonic milliseconds. Not thread-safe.
 */
final class KeepaliveMonitor {
    /** The time without inbound data after which a ping is sent. */
    private static final long IDLE_MILLIS = 1000;

    /** A keepalive reply is delayed by 1/N of the timeout. Other traffic often makes the reply unnecessary. */
    private static final int PONG_DELAY_DIVISOR = 4;

    /** Each end adapts its timeout on its own, so the remote end's may be much shorter than the local one. */
    private static final long MAX_PONG_DELAY_MILLIS = 150;

    enum Action {
        NONE,
        SEND_PONG,
        SEND_PING,
        CLOSE
    }

    private long lastReadAt;
    /** The time since which a reply has been outstanding, or -1 if none is. */
    private long awaitingReplySince = -1;
    /** The number of socket reads since the last frame was sent on this connection. */
    private int reads;

    private int frames;
    private int pongs;
    private long replyOwedSince;

    KeepaliveMonitor(long now) {
        lastReadAt = now;
    }

    /** Records that bytes were received, possibly only part of a frame. */
    void onRead(long now) {
        lastReadAt = now;
        awaitingReplySince = -1;
        replyOwedSince = reads == 0 ? now : replyOwedSince;
        reads++;
    }

    void onFrame(boolean expectsReply) {
        frames++;
        if (!expectsReply) {
            pongs++;
        }
    }

    void onWrite(long now, boolean expectsReply) {
        resetCounters();
        if (expectsReply && awaitingReplySince < 0) {
            awaitingReplySince = now;
        }
    }

    private void resetCounters() {
        reads = 0;
        frames = 0;
        pongs = 0;
    }

    /** Postpones the keepalive timers after a pause of this process. The pause must not make the peer time out. */
    void excludePause(long millis) {
        lastReadAt += millis;
        replyOwedSince += millis;
        if (awaitingReplySince >= 0) {
            awaitingReplySince += millis;
        }
    }

    /** Returns the keepalive action that is due now. The timeout is how long the remote end may take to reply. */
    Action check(long now, long timeoutMillis) {
        if (awaitingReplySince >= 0 && now - awaitingReplySince > timeoutMillis) {
            return Action.CLOSE;
        }
        if (reads > 0 && (frames == 0 || pongs < frames)) {
            long delayMillis = Math.min(timeoutMillis / PONG_DELAY_DIVISOR, MAX_PONG_DELAY_MILLIS);
            return now - replyOwedSince < delayMillis ? Action.NONE : Action.SEND_PONG;
        }
        resetCounters();
        return awaitingReplySince < 0 && now - lastReadAt > IDLE_MILLIS ? Action.SEND_PING : Action.NONE;
    }
}
