package io.wgfabric.agent.relay;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.wgfabric.agent.client.ControlPlaneClient;
import io.wgfabric.agent.udp.UdpEventLoop;
import io.wgfabric.api.node.InterfaceSlot;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges frames with a relay over HTTPS. It receives them in one long response, and sends them in batches, one per
 * request. That needs no more of a proxy or of an embedding application's server than the rest of the API does.
 * Confined to the event loop.
 */
final class HttpRelayStream {
    private static final Logger LOGGER = System.getLogger(HttpRelayStream.class.getName());

    private static final String PATH = "/v1/relay/frames";

    /** The managers' limit on the size of a request body. */
    private static final int MAX_BATCH_BYTES = 64 << 10;

    private static final int MAX_REQUESTS_IN_FLIGHT = 8;

    /** The most batches that wait for a request. Further frames are dropped, as by a congested link. */
    private static final int MAX_QUEUED_BATCHES = 8;

    /** How long a batch waits for more frames while another request is in flight. */
    private static final long BATCH_DELAY_MILLIS = 5;

    /** How long the relay may take to respond to a request or to return a ping. */
    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    interface Listener {
        void onOpen();

        void onFrame(ByteBuf frame);

        /** Called once if the stream fails or the relay ends it, but not after {@link #close}. */
        void onEnd();
    }

    private final ControlPlaneClient client;
    private final String manager;
    private final UdpEventLoop loop;
    private final Listener listener;
    private final UdpEventLoop.Timer batchTimer;
    private final UdpEventLoop.Timer pingTimer;

    /** Starts the requests, which resolves names and encrypts on the calling thread. */
    private final ThreadPoolExecutor requests =
            new ThreadPoolExecutor(0, 1, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                Thread thread = new Thread(task, "fabric-relay-https");
                thread.setDaemon(true);
                return thread;
            });

    private final Deque<byte[]> queued = new ArrayDeque<>();
    private final ByteBuf batch = Unpooled.buffer(0, MAX_BATCH_BYTES);
    private final ByteBuf received = Unpooled.buffer(0);
    private Flow.@Nullable Subscription subscription;
    private int inFlight;
    private boolean awaitsPing;
    private boolean closed;

    HttpRelayStream(ControlPlaneClient client, String manager, UdpEventLoop loop, Listener listener) {
        this.client = client;
        this.manager = manager;
        this.loop = loop;
        this.listener = listener;
        batchTimer = loop.newTimer(this::flush);
        pingTimer = loop.newTimer(() -> end("no response"));
    }

    void open() {
        HttpResponse.BodyHandler<@Nullable Void> handler = response -> response.statusCode() == 200
                ? HttpResponse.BodySubscribers.fromSubscriber(new FrameReader())
                : HttpResponse.BodySubscribers.discarding();
        request("GET", new byte[0], handler, outcome -> end(outcome.isEmpty() ? "ended by the manager" : outcome));
    }

    /** Sends a frame to this node itself, and ends the stream if nothing arrives. This also refreshes the session. */
    void ping(long self) {
        if (!awaitsPing) {
            awaitsPing = true;
            pingTimer.schedule(TIMEOUT.toMillis());
        }
        send(InterfaceSlot.MAIN, self, Unpooled.wrappedBuffer(new byte[1]));
    }

    void send(InterfaceSlot slot, long destination, ByteBuf packet) {
        if (batch.maxWritableBytes() < RelayFrame.LENGTH_BYTES + RelayFrame.size(packet)) {
            flush();
        }
        if (batch.maxWritableBytes() < RelayFrame.LENGTH_BYTES + RelayFrame.size(packet)) {
            return;
        }
        if (!batch.isReadable()) {
            batchTimer.schedule(inFlight == 0 ? 0 : BATCH_DELAY_MILLIS);
        }
        RelayFrame.writeDelimited(batch, slot, destination, packet);
    }

    private void flush() {
        boolean isFull = batch.maxWritableBytes() < RelayFrame.MAX_PAYLOAD_BYTES;
        boolean hasRoom = inFlight < MAX_REQUESTS_IN_FLIGHT || (isFull && queued.size() < MAX_QUEUED_BATCHES);
        if (batch.isReadable() && hasRoom) {
            queued.add(ByteBufUtil.getBytes(batch));
            batch.clear();
        }
        while (inFlight < MAX_REQUESTS_IN_FLIGHT && !queued.isEmpty()) {
            inFlight++;
            request("POST", queued.remove(), HttpResponse.BodyHandlers.discarding(), this::onBatchSent);
        }
    }

    /** A lost batch is packet loss. Only a missing ping ends the stream. */
    private void onBatchSent(String error) {
        if (!error.isEmpty()) {
            LOGGER.log(Level.DEBUG, "Failed to send packets to the relay at {0}: {1}", manager, error);
        }
        inFlight--;
        flush();
    }

    /** @param done receives the error, or an empty string on success */
    private void request(
            String method, byte[] body, HttpResponse.BodyHandler<@Nullable Void> handler, Consumer<String> done) {
        if (closed) {
            return;
        }
        var unused = CompletableFuture.completedFuture(body)
                .thenComposeAsync(
                        content -> client.sendAsync(manager, method, PATH, content, handler, TIMEOUT), requests)
                .handle((response, failure) -> failure != null
                        ? failure.toString()
                        : response.statusCode() < 300 ? "" : "status " + response.statusCode())
                .thenAcceptAsync(done, loop);
    }

    private void onData(List<ByteBuffer> chunks) {
        if (closed) {
            return;
        }
        awaitsPing = false;
        pingTimer.cancel();
        chunks.forEach(received::writeBytes);
        RelayFrame.readDelimited(received, listener::onFrame);
        received.discardReadBytes();
        Objects.requireNonNull(subscription).request(1);
    }

    private void end(String reason) {
        if (!closed) {
            LOGGER.log(Level.DEBUG, "The stream from the relay at {0} has ended: {1}", manager, reason);
            close();
            listener.onEnd();
        }
    }

    void close() {
        closed = true;
        batchTimer.cancel();
        pingTimer.cancel();
        if (subscription != null) {
            subscription.cancel();
        }
    }

    /** Hands the response body to the event loop, and reads more only when the loop has handled it. */
    private final class FrameReader implements Flow.Subscriber<List<ByteBuffer>> {
        @Override
        public void onSubscribe(Flow.Subscription body) {
            loop.execute(() -> {
                subscription = body;
                if (closed) {
                    body.cancel();
                } else {
                    listener.onOpen();
                    body.request(1);
                }
            });
        }

        @Override
        public void onNext(List<ByteBuffer> chunks) {
            loop.execute(() -> onData(chunks));
        }

        @Override
        public void onError(Throwable failure) {
            loop.execute(() -> end(failure.toString()));
        }

        @Override
        public void onComplete() {
            loop.execute(() -> end("ended by the manager"));
        }
    }
}
