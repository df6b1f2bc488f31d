package io.wgfabric.javalin.internal;

import io.wgfabric.manager.http.RestRequest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.thread.Invocable;
import org.jspecify.annotations.Nullable;

/** Reads a request body from Jetty without blocking. Each read returns everything that has arrived, up to the limit. */
final class JettyBodyStream implements RestRequest.BodyStream {
    private final Content.Source source;

    JettyBodyStream(Content.Source source) {
        this.source = source;
    }

    @Override
    public CompletionStage<byte[]> read() {
        CompletableFuture<byte[]> result = new CompletableFuture<>();
        readInto(result);
        return result;
    }

    /** Reads the whole body. Fails with an {@link IllegalStateException} if it exceeds the limit. */
    CompletableFuture<byte[]> readFully(int maxBytes) {
        CompletableFuture<byte[]> result = new CompletableFuture<>();
        collect(new ByteArrayOutputStream(), maxBytes, result);
        return result;
    }

    private void collect(ByteArrayOutputStream body, int maxBytes, CompletableFuture<byte[]> result) {
        try {
            while (!result.isDone()) {
                byte[] bytes = readAvailable();
                if (bytes == null) {
                    demand(() -> collect(body, maxBytes, result));
                    return;
                } else if (bytes.length == 0) {
                    result.complete(body.toByteArray());
                } else if (body.size() + bytes.length > maxBytes) {
                    result.completeExceptionally(new IllegalStateException("the request body is too large"));
                } else {
                    body.writeBytes(bytes);
                }
            }
        } catch (IOException | RuntimeException e) {
            result.completeExceptionally(e);
        }
    }

    private void demand(Runnable onAvailable) {
        source.demand(Invocable.from(Invocable.InvocationType.NON_BLOCKING, onAvailable));
    }

    private void readInto(CompletableFuture<byte[]> result) {
        try {
            byte[] bytes = readAvailable();
            if (bytes == null) {
                demand(() -> readInto(result));
            } else {
                result.complete(bytes);
            }
        } catch (IOException | RuntimeException e) {
            result.completeExceptionally(e);
        }
    }

    /** Returns null if nothing has arrived yet. */
    private byte @Nullable [] readAvailable() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(0);
        boolean last = false;
        while (!last && bytes.size() < READ_BYTES) {
            Content.Chunk chunk = source.read();
            if (chunk == null) {
                return bytes.size() == 0 ? null : bytes.toByteArray();
            }
            if (Content.Chunk.isFailure(chunk)) {
                throw new IOException("cannot read the request body", chunk.getFailure());
            }
            last = chunk.isLast();
            bytes.writeBytes(BufferUtil.toArray(chunk.getByteBuffer()));
            chunk.release();
        }
        return bytes.toByteArray();
    }
}
