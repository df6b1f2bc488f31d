package io.wgfabric.javalin.http;

import io.wgfabric.manager.rest.RestService;
import java.time.Duration;

/**
 * All limits on connections, against clients that do little or come often. The numbers follow from the most memory that
 * Java may use.
 *
 * @param firstRequest the time from the connection to the end of the first request's headers, TLS included; longer than
 *     the 8 s that an agent waits for a busy manager
 * @param rest the time that a connection without a credential stays open after an answer
 * @param idle the time that a connection stays open while nothing arrives or leaves
 * @param headers the time beyond {@code idle} from the end of one request to the end of the next one's headers,
 *     whatever arrives in between
 * @param body the time from the end of the headers to the end of the body
 * @param answer the time from the end of the headers to the end of the answer; nothing takes longer except the stream
 *     of a member, which has limits of its own
 * @param newcomers the most connections that have shown no credential; beyond them the oldest is closed
 * @param known the most connections of members and operators
 * @param knownOfOne the most connections of one member or operator
 * @param bodyKib the most memory for bodies that are still arriving, in KiB
 */
public record ConnectionLimits(
        Duration firstRequest,
        Duration rest,
        Duration idle,
        Duration headers,
        Duration body,
        Duration answer,
        int newcomers,
        int known,
        int knownOfOne,
        int bodyKib) {
    /** The part of a total limit that one source may use: a quarter. */
    public static final int SHARE = 4;

    private static final int HEAP_KIB =
            (int) Math.min(Integer.MAX_VALUE, Runtime.getRuntime().maxMemory() / 1024);

    /** The memory of a connection that has sent a request, in KiB, as measured with TLS and HTTP/1.1. */
    private static final int STRANGER_KIB = 100;

    /** The most memory for answers that wait to be read, in KiB: a quarter of what Java may use. */
    static final int UNREAD_KIB = HEAP_KIB / 4;

    public static final ConnectionLimits DEFAULT = new ConnectionLimits(
            Duration.ofSeconds(15),
            Duration.ofSeconds(2),
            Duration.ofSeconds(30),
            Duration.ofSeconds(10),
            Duration.ofSeconds(10),
            Duration.ofSeconds(60),
            HEAP_KIB / 8 / STRANGER_KIB,
            RestService.MAX_STREAMS,
            64,
            HEAP_KIB / 16);

    /** Returns the time from the end of one request to the end of the next one's headers. */
    Duration nextRequest() {
        return idle.plus(headers);
    }

    /** Returns the most connections in total. Beyond them a client is not accepted, and waits in the system's queue. */
    int connections() {
        return newcomers + known + newcomers / 2;
    }
}
