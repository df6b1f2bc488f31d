package io.wgfabric.protocol.internal.client;

import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow.Subscription;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Receives the body of an HTTP response, with a size limit and a read timeout. The JDK's request timeout ends when the
 * headers arrive, so a manager that failed after sending them would block the caller indefinitely. Thread-safe.
 */
final class ResponseBody implements BodySubscriber<Closeable>, Closeable {
    private final int maxBytes;
    private volatile ByteArrayOutputStream received = new ByteArrayOutputStream();
    private final CompletableFuture<Subscription> subscription = new CompletableFuture<>();
    private final CompletableFuture<@Nullable Void> end = new CompletableFuture<>();

    ResponseBody(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    /**
     * Waits for the whole body. Checks for progress once per timeout, so noticing a stall takes up to two.
     *
     * @throws IOException if the transfer fails, exceeds the size limit, or stalls
     */
    byte[] read(Duration timeout) throws IOException, InterruptedException {
        while (true) {
            int size = received.size();
            try {
                end.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
                return received.toByteArray();
            } catch (ExecutionException e) {
                throw new IOException(e.getCause());
            } catch (TimeoutException e) {
                if (received.size() == size) {
                    throw new HttpTimeoutException("timed out reading the response body");
                }
            }
        }
    }

    @Override
    public CompletionStage<Closeable> getBody() {
        return CompletableFuture.completedStage(this);
    }

    @Override
    public void onSubscribe(Subscription newSubscription) {
        newSubscription.request(Long.MAX_VALUE);
        subscription.complete(newSubscription);
    }

    @Override
    public void onNext(List<ByteBuffer> buffers) {
        for (ByteBuffer buffer : buffers) {
            if (buffer.remaining() > maxBytes - received.size()) {
                abort("the response exceeds " + maxBytes + " bytes");
                return;
            }
            byte[] bytes = new byte[buffer.remaining()];
            buffer.get(bytes);
            received.writeBytes(bytes);
        }
    }

    @Override
    public void onError(Throwable failure) {
        end.completeExceptionally(failure);
    }

    @Override
    public void onComplete() {
        end.complete(null);
    }

    /** Cancels the transfer, unless it has ended, and releases the body. */
    @Override
    public void close() {
        if (!end.isDone()) {
            abort("the request was cancelled");
        }
        // The JDK keeps the first exchange of a connection reachable, and that of a join contains a whole netmap.
        received = new ByteArrayOutputStream();
    }

    private void abort(String reason) {
        end.completeExceptionally(new IOException(reason));
        var unused = subscription.thenAccept(Subscription::cancel);
    }
}
