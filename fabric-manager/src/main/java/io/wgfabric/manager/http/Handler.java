package io.wgfabric.manager.http;

import java.util.concurrent.CompletionStage;

/** A handler answers the requests of agents, operators and other managers, in whichever HTTP server. Thread-safe. */
@FunctionalInterface
public interface Handler {
    /** The largest body of a request, in bytes. A server reads at most one byte more, and the handler refuses that. */
    int MAX_BODY = 64 << 10;

    /** The beginning of all paths that agents, managers and the {@code fabric} command use. */
    String API = "/v1/";

    /** Answers a request. It neither waits nor fails: a refusal is a response with a problem (RFC 9457). */
    CompletionStage<Response> handle(Request request);
}
