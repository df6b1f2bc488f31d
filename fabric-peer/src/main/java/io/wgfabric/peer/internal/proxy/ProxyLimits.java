package io.wgfabric.peer.internal.proxy;

import java.time.Duration;

/** The limits of the proxies. Those on memory follow the maximum heap size. */
final class ProxyLimits {
    /** The part of the heap that the agent needs for itself. */
    private static final int AGENT_BYTES = 16 << 20;

    private static final int MIN_HEAP_BYTES = 4 << 20;
    private static final int MAX_HEAP_BYTES = 384 << 20;

    /** The part of the heap that the proxies may fill. */
    private static final int HEAP_BYTES =
            (int) Math.max(MIN_HEAP_BYTES, Math.min(Runtime.getRuntime().maxMemory() - AGENT_BYTES, MAX_HEAP_BYTES));

    /** The TCP clients of one server: about 2,400 in a heap of 128 MiB, and at most 8,192. Each has two threads. */
    static final int MAX_SESSIONS = HEAP_BYTES / (48 << 10);

    static final int SMALL_BUFFER_BYTES = 4 << 10;
    static final int LARGE_BUFFER_BYTES = 32 << 10;
    static final int MAX_LARGE_BUFFERS = HEAP_BYTES / 16 / LARGE_BUFFER_BYTES;

    /** The memory that all connections share for large HTTP headers and for UDP associations. */
    static final int SHARED_BYTES = HEAP_BYTES / 8;

    static final int MAX_HEADER_BYTES = 64 << 10;
    static final int MAX_DATAGRAM_BYTES = 64 << 10;
    static final int STACK_BYTES = 256 << 10;
    static final int BACKLOG = 4096;

    /** The senders of all UDP forwards, in equal shares. Another one replaces a sender of the busiest host. */
    static final int MAX_UDP_FLOWS = HEAP_BYTES / 8 / MAX_DATAGRAM_BYTES;

    static final int CONNECT_TIMEOUT_MILLIS = 30_000;
    static final int REQUEST_TIMEOUT_MILLIS = 30_000;
    static final int UDP_IDLE_TIMEOUT_MILLIS = 120_000;

    /** Applies to half-closed connections, and between HTTP requests. */
    static final Duration IDLE_TIMEOUT = Duration.ofMinutes(10);

    private ProxyLimits() {}
}
