package io.wgfabric.agent.internal.relay;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.crypto.NativeCryptoInstaller;
import io.wgfabric.protocol.internal.relay.RelayFrame;
import io.wgfabric.protocol.internal.relay.RelayFrameDecoder;
import io.wgfabric.protocol.internal.udp.UdpEventLoop;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.ConnectException;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges frames with a relay over HTTPS. It receives them in one long response, and sends them in the body of a
 * request that lasts as long as there is traffic. Neither a proxy nor an embedding application's server has to support
 * more than HTTP/1.1. Confined to the event loop.
 */
final class HttpRelayStream {
    private static final Logger LOGGER = System.getLogger(HttpRelayStream.class.getName());

    /** The size at which queued frames are cut into a chunk of the request body. */
    private static final int CHUNK_BYTES = 60 << 10;

    /** The most chunks that wait for the connection. Further frames are dropped, as by a congested link. */
    private static final int MAX_QUEUED_CHUNKS = 8;

    /** The most TLS records that wait for the event loop. */
    private static final int READ_AHEAD = 16;

    /** A request ends after one to two such periods without a frame, well before a server's read timeout. */
    private static final long UPLOAD_IDLE_MILLIS = 4_000;

    /** The traffic after which native encryption is worth its memory and a second pair of connections. */
    private static final long NATIVE_CRYPTO_AFTER_BYTES = 256 << 10;

    /** How long the relay may take to respond to a request or to return a ping. Exceeds the connect timeout. */
    private static final Duration TIMEOUT = Duration.ofSeconds(12);

    interface Listener {
        void onOpen();

        void onFrame(ByteBuf frame);

        /** Called once if the stream fails or the relay ends it, but not after {@link #close}. */
        void onEnd();
    }

    private final long self;
    private final ControlPlaneClient client;
    private final String manager;
    private final UdpEventLoop loop;
    private final Listener listener;
    private final UdpEventLoop.Timer idleTimer;
    private final UdpEventLoop.Timer responseTimer;

    /** Starts the requests, which resolves names on the calling thread. */
    private final ThreadPoolExecutor requests = new ThreadPoolExecutor(
            0,
            1,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name("fabric-relay-https").factory());

    private final List<CompletableFuture<?>> exchanges = new ArrayList<>();
    private final Deque<ByteBuffer> queued = new ArrayDeque<>();
    private final ByteBuf chunk = Unpooled.buffer(0);
    private @Nullable Download download;
    private @Nullable Upload upload;
    private long transferredBytes;
    private boolean lacksNativeCrypto = NativeCryptoInstaller.isPending();
    private boolean lastUploadFailed;
    private boolean awaitsResponse;
    private boolean closed;
    private volatile boolean wasRefused;

    HttpRelayStream(NodeId self, ControlPlaneClient client, String manager, UdpEventLoop loop, Listener listener) {
        this.self = RelayFrame.bits(self);
        this.client = client;
        this.manager = manager;
        this.loop = loop;
        this.listener = listener;
        idleTimer = loop.newTimer(() -> Optional.ofNullable(upload).ifPresent(Upload::finishIfIdle));
        responseTimer = loop.newTimer(() -> end("no response"));
    }

    /** Starts to receive. The relay ends an earlier response of this node after its last frames. */
    void open() {
        Download started = new Download();
        download = started;
        startTimeout();
        HttpResponse.BodyHandler<@Nullable Void> handler = response -> response.statusCode() == 200
                ? HttpResponse.BodySubscribers.fromSubscriber(started)
                : HttpResponse.BodySubscribers.discarding();
        request("GET", BodyPublishers.noBody(), handler, outcome -> {
            if (started.equals(download)) {
                endAfterUpload(outcome);
            }
        });
    }

    /** Sends a frame to this node itself, and ends the stream if nothing arrives. This also refreshes the session. */
    void ping() {
        startTimeout();
        // The ping bypasses the queue's limit, so that congestion does not drop it.
        enqueue(InterfaceSlot.MAIN, self, Unpooled.wrappedBuffer(new byte[1]));
    }

    /** Returns whether the last request failed because nothing listens at the relay's address. */
    boolean wasRefused() {
        return wasRefused;
    }

    private void startTimeout() {
        if (!awaitsResponse) {
            awaitsResponse = true;
            responseTimer.schedule(TIMEOUT.toMillis());
        }
    }

    void send(InterfaceSlot slot, long destination, ByteBuf packet) {
        if (queued.size() < MAX_QUEUED_CHUNKS) {
            enqueue(slot, destination, packet);
        }
    }

    private void enqueue(InterfaceSlot slot, long destination, ByteBuf packet) {
        if (!hasQueuedFrames()) {
            // Flush after the loop has handled its pending input, so that a burst becomes one write.
            loop.execute(this::flush);
        }
        RelayFrame.writeDelimited(chunk, slot, destination, packet);
        if (chunk.isReadable(CHUNK_BYTES)) {
            queued.add(takeChunk());
        }
    }

    private boolean hasQueuedFrames() {
        return chunk.isReadable() || !queued.isEmpty();
    }

    private ByteBuffer takeChunk() {
        ByteBuffer bytes = ByteBuffer.wrap(ByteBufUtil.getBytes(chunk));
        chunk.clear();
        return bytes;
    }

    private void flush() {
        if (upload != null) {
            upload.writeQueued();
        } else if (hasQueuedFrames() && !closed) {
            upload = new Upload();
            request(
                    "POST",
                    BodyPublishers.fromPublisher(upload),
                    HttpResponse.BodyHandlers.discarding(),
                    this::onUploadEnded);
        }
    }

    /** The next request starts only now, which keeps the frames in order. One may fail on a stale pooled connection. */
    private void onUploadEnded(String outcome) {
        boolean failed = upload == null || !upload.finished;
        boolean continues = !failed || !lastUploadFailed;
        lastUploadFailed = failed;
        upload = null;
        if (continues) {
            flush();
        } else {
            end(outcome);
        }
    }

    /** @param done receives the status or the error, for the log */
    private void request(
            String method,
            BodyPublisher body,
            HttpResponse.BodyHandler<@Nullable Void> handler,
            Consumer<String> done) {
        var unused = CompletableFuture.completedFuture(body)
                .thenComposeAsync(
                        content -> {
                            var exchange = client.stream(manager, method, RelayFrame.HTTP_PATH, content, handler);
                            loop.execute(() -> cancelOnClose(exchange));
                            return exchange;
                        },
                        requests)
                .handle((response, failure) -> {
                    wasRefused = failure != null && failure.getCause() instanceof ConnectException;
                    return failure == null ? "status " + response.statusCode() : failure.toString();
                })
                .thenAcceptAsync(done, loop);
    }

    private void cancelOnClose(CompletableFuture<?> exchange) {
        exchanges.removeIf(CompletableFuture::isDone);
        exchanges.add(exchange);
        if (closed) {
            exchange.cancel(true);
        }
    }

    private void countTraffic(int bytes) {
        transferredBytes += bytes;
        if (lacksNativeCrypto && transferredBytes >= NATIVE_CRYPTO_AFTER_BYTES) {
            lacksNativeCrypto = false;
            requests.execute(() -> {
                if (NativeCryptoInstaller.install()) {
                    loop.execute(this::replaceConnections);
                }
            });
        }
    }

    /** Moves to new connections without losing a frame. A connection keeps the cipher that it started with. */
    private void replaceConnections() {
        if (!closed) {
            client.reconnect();
            open();
            Optional.ofNullable(upload).ifPresent(Upload::finish);
        }
    }

    private void end(String reason) {
        endAfterUpload(reason);
        close();
    }

    /** Lets the queued frames leave before the timeout. The relay also ends its response when UDP works again. */
    private void endAfterUpload(String reason) {
        if (!closed) {
            LOGGER.log(Level.DEBUG, "The stream from the relay at {0} has ended: {1}", manager, reason);
            closed = true;
            responseTimer.schedule(TIMEOUT.toMillis());
            listener.onEnd();
        }
    }

    void close() {
        closed = true;
        idleTimer.cancel();
        responseTimer.cancel();
        exchanges.forEach(exchange -> exchange.cancel(true));
    }

    /** The body of one request. It takes frames from the queue as fast as the connection accepts them. */
    private final class Upload implements Flow.Publisher<ByteBuffer>, Flow.Subscription {
        private Flow.@Nullable Subscriber<? super ByteBuffer> subscriber;
        private long demand;
        private boolean wasUsed;
        private boolean finished;

        @Override
        public void subscribe(Flow.Subscriber<? super ByteBuffer> connection) {
            loop.execute(() -> {
                subscriber = connection;
                connection.onSubscribe(this);
                idleTimer.schedule(UPLOAD_IDLE_MILLIS);
            });
        }

        @Override
        public void request(long count) {
            loop.execute(() -> {
                demand += Math.min(count, Long.MAX_VALUE - demand);
                writeQueued();
            });
        }

        @Override
        public void cancel() {
            loop.execute(() -> subscriber = null);
        }

        void writeQueued() {
            while (subscriber != null && demand > 0 && hasQueuedFrames()) {
                ByteBuffer bytes = queued.isEmpty() ? takeChunk() : queued.remove();
                demand--;
                wasUsed = true;
                countTraffic(bytes.remaining());
                subscriber.onNext(bytes);
            }
        }

        void finishIfIdle() {
            if (wasUsed) {
                wasUsed = false;
                idleTimer.schedule(UPLOAD_IDLE_MILLIS);
            } else {
                finish();
            }
        }

        void finish() {
            if (subscriber != null) {
                finished = true;
                subscriber.onComplete();
                subscriber = null;
            }
        }
    }

    /** The body of one response. It reads more only when the event loop has handled what it has. */
    private final class Download implements Flow.Subscriber<List<ByteBuffer>> {
        private final RelayFrameDecoder decoder = new RelayFrameDecoder();
        private Flow.@Nullable Subscription subscription;

        @Override
        public void onSubscribe(Flow.Subscription body) {
            loop.execute(() -> {
                subscription = body;
                if (!closed) {
                    onAlive();
                    listener.onOpen();
                    body.request(READ_AHEAD);
                }
            });
        }

        @Override
        public void onNext(List<ByteBuffer> buffers) {
            loop.execute(() -> {
                if (!closed) {
                    onAlive();
                    for (ByteBuffer buffer : buffers) {
                        countTraffic(buffer.remaining());
                        decoder.decode(buffer, listener::onFrame);
                    }
                    Objects.requireNonNull(subscription).request(1);
                }
            });
        }

        private void onAlive() {
            awaitsResponse = false;
            responseTimer.cancel();
        }

        @Override
        public void onError(Throwable failure) {
            // The result of the request reports it.
        }

        @Override
        public void onComplete() {
            // The result of the request reports it.
        }
    }
}
