package io.wgfabric.scale.bench.member;

import java.util.concurrent.CompletableFuture;

/** A client connection through which a load generator writes to a replicated system. */
public interface BenchmarkWriteClient extends AutoCloseable {
    /** Writes a value. The future completes when the value is committed, or exceptionally if the outcome is unknown. */
    CompletableFuture<?> put(byte[] value);

    @Override
    void close();
}
