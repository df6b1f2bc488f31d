package io.wgfabric.javalin.internal;

import io.wgfabric.manager.internal.rest.RestService;
import io.wgfabric.protocol.internal.ratelimit.PerIpQuota;
import java.time.Duration;

/**
 * Connection timeouts and limits that protect against slow clients and connection floods. The default counts scale with
 * the maximum heap size.
 *
 * @param firstRequest the timeout from connecting to the end of the first request's headers, including TLS; longer than
 *     the 8 s that an agent waits for a busy manager
 * @param unauthenticatedIdle how long an unauthenticated connection stays open after a response
 * @param idle how long a connection stays open without traffic
 * @param headers added to {@code idle} to give the timeout from the end of one request to the end of the next request's
 *     headers, regardless of traffic
 * @param body the timeout from the end of the headers to the end of the body
 * @param response the timeout from the end of the headers to the end of the response; a node's watch stream is exempt
 *     and has its own limits
 * @param maxUnauthenticated the maximum number of unauthenticated connections, beyond which the oldest is closed
 * @param maxAuthenticated the maximum number of connections from nodes and operators
 * @param maxPerPrincipal the maximum number of connections per node or operator
 * @param bodyKib the maximum memory for partially received request bodies, in KiB; as much again is reserved for
 *     authenticated callers
 */
public record ConnectionLimits(
        Duration firstRequest,
        Duration unauthenticatedIdle,
        Duration idle,
        Duration headers,
        Duration body,
        Duration response,
        int maxUnauthenticated,
        int maxAuthenticated,
        int maxPerPrincipal,
        int bodyKib) {
    /** Limits each client IP address to 1/N of the server's buffer memory. */
    public static final int SOURCE_SHARE_DIVISOR = 4;

    private static final int HEAP_KIB =
            (int) Math.min(Integer.MAX_VALUE, Runtime.getRuntime().maxMemory() / 1024);

    /** The approximate memory use of a TLS and HTTP/1.1 connection that has sent a request, in KiB. */
    private static final int CONNECTION_KIB = 100;

    /** Keeps anonymous clients from using up the file descriptors of a manager with a large heap. */
    private static final int MAX_UNAUTHENTICATED = 2_048;

    /**
     * The memory limit for buffered responses, in KiB. Responses that clients have not read yet may use a quarter of
     * the heap.
     */
    static final int MAX_UNREAD_KIB = HEAP_KIB / 4;

    /** The separate limit for responses to anonymous requests, in KiB. */
    static final int MAX_ANONYMOUS_UNREAD_KIB = HEAP_KIB / 16;

    public static final ConnectionLimits DEFAULT = new ConnectionLimits(
            Duration.ofSeconds(15),
            Duration.ofSeconds(2),
            Duration.ofSeconds(30),
            Duration.ofSeconds(10),
            Duration.ofSeconds(10),
            Duration.ofSeconds(60),
            Math.min(HEAP_KIB / 8 / CONNECTION_KIB, MAX_UNAUTHENTICATED),
            RestService.MAX_STREAMS,
            64,
            HEAP_KIB / 16);

    static PerIpQuota quota(int kib) {
        return new PerIpQuota(kib, kib / SOURCE_SHARE_DIVISOR);
    }

    /** Leaves room for the handshakes in progress, so that they are not closed in favor of those that wait. */
    int maxWaitingHandshakes() {
        return maxUnauthenticated - maxUnauthenticated / 4;
    }

    Duration nextRequest() {
        return idle.plus(headers);
    }

    /** Returns the maximum total number of connections. Further clients wait in the kernel's accept queue. */
    int maxConnections() {
        return maxUnauthenticated + maxAuthenticated + maxUnauthenticated / 2;
    }
}
