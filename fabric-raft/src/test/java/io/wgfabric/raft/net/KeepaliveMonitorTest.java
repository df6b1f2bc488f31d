package io.wgfabric.raft.net;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.raft.net.KeepaliveMonitor.Action;
import org.junit.jupiter.api.Test;

class KeepaliveMonitorTest {
    private static final long TIMEOUT_MILLIS = 600;

    private final KeepaliveMonitor keepalive = new KeepaliveMonitor(0);

    private Action check(long now) {
        return keepalive.check(now, TIMEOUT_MILLIS);
    }

    @Test
    void closesConnectionWhenReplyTimesOut() {
        keepalive.onWrite(100, true);
        assertEquals(Action.NONE, check(700));
        assertEquals(Action.CLOSE, check(701));
    }

    @Test
    void anyInboundDataCountsAsReply() {
        keepalive.onWrite(100, true);
        keepalive.onRead(500);
        keepalive.onFrame(false);
        assertEquals(Action.NONE, check(1200));
    }

    @Test
    void sendsPongsWhileLargeFrameArrives() {
        keepalive.onRead(100);
        assertEquals(Action.SEND_PONG, check(250));
        keepalive.onWrite(250, false);
        assertEquals(Action.NONE, check(350));
        keepalive.onRead(350);
        keepalive.onRead(450);
        assertEquals(Action.SEND_PONG, check(500));
    }

    @Test
    void outboundFrameReplacesPong() {
        keepalive.onRead(100);
        keepalive.onFrame(true);
        assertEquals(Action.NONE, check(249));
        keepalive.onWrite(249, true);
        assertEquals(Action.NONE, check(400));
    }

    @Test
    void longLocalTimeoutDoesNotDelayPong() {
        keepalive.onRead(100);
        keepalive.onFrame(true);
        assertEquals(Action.SEND_PONG, keepalive.check(250, 8 * TIMEOUT_MILLIS));
    }

    @Test
    void doesNotReplyToPong() {
        keepalive.onRead(100);
        keepalive.onFrame(false);
        assertEquals(Action.NONE, check(250));
        keepalive.onRead(300);
        keepalive.onFrame(true);
        assertEquals(Action.SEND_PONG, check(450));
    }

    @Test
    void pingsIdleConnection() {
        assertEquals(Action.NONE, check(1000));
        assertEquals(Action.SEND_PING, check(1001));
        keepalive.onWrite(1001, true);
        assertEquals(Action.NONE, check(1601));
        assertEquals(Action.CLOSE, check(1602));
    }

    @Test
    void localPauseDoesNotCountTowardTimeout() {
        keepalive.onWrite(100, true);
        keepalive.excludePause(5000);
        assertEquals(Action.NONE, check(5700));
        assertEquals(Action.CLOSE, check(5701));
    }
}
