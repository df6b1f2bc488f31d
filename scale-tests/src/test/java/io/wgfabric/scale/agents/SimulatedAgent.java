package io.wgfabric.scale.agents;

import io.wgfabric.api.common.Revision;
import io.wgfabric.protocol.internal.Timing;
import io.wgfabric.protocol.internal.client.NetmapStreamClient;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.netmap.MissedNetmapDeltaException;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import io.wgfabric.protocol.internal.netmap.VerifiedNetmap;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.KeepaliveMode;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.http.MetaData;
import org.eclipse.jetty.http2.api.Session;
import org.eclipse.jetty.http2.api.Stream;
import org.eclipse.jetty.http2.frames.DataFrame;
import org.eclipse.jetty.http2.frames.HeadersFrame;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.jspecify.annotations.Nullable;

/**
 * A simulated agent that puts the same load on the managers as a real one but has no tunnel. It follows one manager's
 * watch stream on its own connection, sends heartbeats, and fails over with a real agent's timeouts when the stream
 * ends or goes idle. Only some agents verify netmap signatures.
 */
final class SimulatedAgent {
    // These timeouts and backoff limits match those of a real agent.
    private static final Duration CONNECT_TIMEOUT = Duration.ofMillis(1_500);

    private static final Duration EXTENDED_CONNECT_TIMEOUT = Duration.ofSeconds(8);
    private static final long RESPONSE_TIMEOUT_NANOS = Duration.ofSeconds(12).toNanos();
    private static final long TIMEOUT_CHECK_MILLIS = 500;
    private static final long MIN_BACKOFF_MILLIS = 100;
    private static final long MAX_BACKOFF_MILLIS = 3_000;

    private static final HttpFields JSON_HEADERS = HttpFields.build().put("Content-Type", "application/json");

    private record FullNetmapMessage(
            String netmap, @Nullable List<String> deltas) {}

    private final SimulatedNodeCredentials joinedNode;
    private final List<String> managers;
    private final SharedHttp2Client httpClient;
    private final SslContextFactory.Client sslContextFactory;
    private final ScheduledExecutorService scheduler;
    private final SimulatedAgentCounters counters;
    private final List<Future<?>> tasks = new CopyOnWriteArrayList<>();

    private volatile NetmapVersion netmapVersion;
    private volatile @Nullable VerifiedNetmap verifiedNetmap;
    private volatile @Nullable WatchConnection connection;
    private volatile @Nullable Runnable firstMessageCallback;
    private volatile Timing timing = Timing.DEFAULT;
    private volatile boolean closed;

    /**
     * The substring to search for in the JSON of incoming netmap updates. Null once found. This field and those below
     * are guarded by {@code this}.
     */
    private @Nullable String expectedText;

    private @Nullable Long receivedAtNanos;

    private int managerIndex;

    private int failures;
    private boolean useExtendedTimeout;
    private long backoffMillis = MIN_BACKOFF_MILLIS;

    SimulatedAgent(
            SimulatedNodeCredentials joinedNode,
            List<String> managers,
            SharedHttp2Client httpClient,
            ScheduledExecutorService scheduler,
            SimulatedAgentCounters counters) {
        this.joinedNode = joinedNode;
        this.managers = List.copyOf(managers);
        this.httpClient = httpClient;
        this.scheduler = scheduler;
        this.counters = counters;
        netmapVersion = joinedNode.netmapVersion();
        verifiedNetmap = joinedNode.verifiedNetmap();
        sslContextFactory = SharedHttp2Client.sslContextFactory(joinedNode.tls());
    }

    SimulatedNodeCredentials joinedNode() {
        return joinedNode;
    }

    /** Opens the netmap update stream and starts sending heartbeats. */
    void start(Runnable onFirstMessage) {
        firstMessageCallback = onFirstMessage;
        connect();
        long period = timing.heartbeatInterval().toMillis();
        long offset = ThreadLocalRandom.current().nextLong(period);
        scheduleHeartbeat(offset);
        tasks.add(scheduler.scheduleWithFixedDelay(
                this::checkTimeout, period, TIMEOUT_CHECK_MILLIS, TimeUnit.MILLISECONDS));
    }

    /** Sets the text to look for in netmap updates. A match records its arrival time. Clears any earlier match. */
    synchronized void expect(String text) {
        expectedText = text;
        receivedAtNanos = null;
    }

    synchronized @Nullable Long receivedAtNanos() {
        return receivedAtNanos;
    }

    private synchronized void connect() {
        if (closed) {
            return;
        }
        counters.streamAttempts.increment();
        WatchConnection next = new WatchConnection(managers.get(managerIndex));
        connection = next;
        Duration timeout = useExtendedTimeout ? EXTENDED_CONNECT_TIMEOUT : CONNECT_TIMEOUT;
        var unused =
                httpClient.connect(next.manager, sslContextFactory, timeout).whenComplete(next::onConnected);
    }

    /** Reconnects after a connection is lost or fails to open. Backs off once every manager has been tried. */
    private synchronized void onDisconnected(WatchConnection source, boolean timedOut) {
        if (connection != source) {
            return;
        }
        connection = null;
        useExtendedTimeout |= timedOut;
        if (source.established) {
            failures = 0;
            useExtendedTimeout = false;
        } else {
            failures++;
            managerIndex = (managerIndex + 1) % managers.size();
        }
        if (closed) {
            return;
        }
        if (failures % managers.size() != 0) {
            connect();
            return;
        }
        long delayMillis = backoffMillis / 2 + ThreadLocalRandom.current().nextLong(backoffMillis);
        backoffMillis = Math.min(2 * backoffMillis, MAX_BACKOFF_MILLIS);
        tasks.removeIf(Future::isDone);
        tasks.add(scheduler.schedule(this::connect, delayMillis, TimeUnit.MILLISECONDS));
    }

    private void checkTimeout() {
        WatchConnection current = connection;
        if (current != null && current.isTimedOut()) {
            counters.streamTimeouts.increment();
            current.disconnect();
        }
    }

    /** Unlike a real agent, this one skips no heartbeat while it is probed, which is the worst case for a manager. */
    private void scheduleHeartbeat(long delayMillis) {
        Runnable heartbeat = () -> {
            if (!closed) {
                sendHeartbeat();
                scheduleHeartbeat(timing.heartbeatInterval().toMillis());
            }
        };
        tasks.removeIf(Future::isDone);
        tasks.add(scheduler.schedule(heartbeat, delayMillis, TimeUnit.MILLISECONDS));
    }

    private void sendHeartbeat() {
        WatchConnection current = connection;
        Session session = current == null ? null : current.session;
        if (current == null || session == null) {
            counters.failedHeartbeats.increment();
            return;
        }
        NetmapVersion version = netmapVersion;
        Revision revision = new Revision(version.revision());
        Heartbeat heartbeat = Heartbeat.builder(version.epoch(), revision, revision, "light", Heartbeat.NO_TUNNEL)
                .build();
        ByteBuffer body = ByteBuffer.wrap(Json.mapper().writeValueAsBytes(heartbeat));
        HeadersFrame request = SharedHttp2Client.request("POST", current.manager, "/v1/heartbeat", JSON_HEADERS, false);
        var unused = session.newStream(request, new HeartbeatResponseListener())
                .thenCompose(stream -> stream.data(new DataFrame(stream.getId(), body, true)))
                .exceptionally(failure -> {
                    counters.failedHeartbeats.increment();
                    return null;
                });
    }

    private static boolean isOk(HeadersFrame frame) {
        return frame.getMetaData() instanceof MetaData.Response response && HttpStatus.isSuccess(response.getStatus());
    }

    private final class HeartbeatResponseListener implements Stream.Listener {
        @Override
        public void onHeaders(Stream stream, HeadersFrame frame) {
            (isOk(frame) ? counters.heartbeats : counters.failedHeartbeats).increment();
            if (!frame.isEndStream()) {
                stream.demand();
            }
        }

        @Override
        public void onDataAvailable(Stream stream) {
            drain(stream, bytes -> {});
        }
    }

    private static void drain(Stream stream, Consumer<ByteBuffer> consumer) {
        Stream.Data data = stream.readData();
        boolean endOfStream = false;
        while (data != null && !endOfStream) {
            consumer.accept(data.frame().getByteBuffer());
            endOfStream = data.frame().isEndStream();
            data.release();
            data = endOfStream ? null : stream.readData();
        }
        if (!endOfStream) {
            stream.demand();
        }
    }

    /** A connection to one manager that streams netmap updates. */
    private final class WatchConnection implements Stream.Listener {
        private final String manager;
        private final ByteArrayOutputStream lineBuffer = new ByteArrayOutputStream(512);
        private volatile @Nullable Session session;
        private volatile boolean established;
        private volatile KeepaliveMode mode = KeepaliveMode.BASIC;
        private volatile long lastActivityNanos = System.nanoTime();

        WatchConnection(String manager) {
            this.manager = manager;
        }

        void onConnected(@Nullable Session openSession, @Nullable Throwable failure) {
            if (openSession == null) {
                Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
                onDisconnected(this, cause instanceof TimeoutException);
                return;
            }
            session = openSession;
            lastActivityNanos = System.nanoTime();
            HeadersFrame request = SharedHttp2Client.request(
                    "GET", manager, "/v1/watch" + netmapVersion.toQueryString(), HttpFields.EMPTY, true);
            var unused = openSession.newStream(request, this).exceptionally(error -> {
                disconnect();
                return null;
            });
        }

        boolean isTimedOut() {
            long idleNanos = System.nanoTime() - lastActivityNanos;
            return session != null
                    && idleNanos > (established ? mode.readTimeout(timing).toNanos() : RESPONSE_TIMEOUT_NANOS);
        }

        @Override
        public void onHeaders(Stream stream, HeadersFrame frame) {
            lastActivityNanos = System.nanoTime();
            if (isOk(frame)) {
                established = true;
                stream.demand();
            } else {
                counters.rejectedStreams.increment();
                disconnect();
            }
        }

        @Override
        public void onDataAvailable(Stream stream) {
            lastActivityNanos = System.nanoTime();
            drain(stream, this::onChunk);
        }

        private void onChunk(ByteBuffer bytes) {
            byte[] chunk = new byte[bytes.remaining()];
            bytes.get(chunk);
            int lineStart = 0;
            for (int i = 0; i < chunk.length; i++) {
                if (chunk[i] == '\n') {
                    lineBuffer.write(chunk, lineStart, i - lineStart);
                    lineStart = i + 1;
                    String text = lineBuffer.toString(StandardCharsets.UTF_8);
                    lineBuffer.reset();
                    onMessage(this, text);
                }
            }
            lineBuffer.write(chunk, lineStart, chunk.length - lineStart);
        }

        @Override
        public void onClosed(Stream stream) {
            disconnect();
        }

        void disconnect() {
            Session openSession = session;
            if (openSession != null) {
                SharedHttp2Client.close(openSession);
            }
            onDisconnected(this, false);
        }
    }

    private synchronized void onMessage(WatchConnection source, String line) {
        if (connection != source) {
            return;
        }
        counters.receivedChars.add(line.length());
        timing = NetmapStreamClient.parseTiming(line).orElse(timing);
        source.mode = KeepaliveMode.ofLine(line).orElse(source.mode);
        NetmapVersion version = netmapVersion;
        try {
            if (line.startsWith("{\"signature\":")) {
                counters.deltas.increment();
                version = version.afterDelta(line);
                checkExpected(line);
                applyDelta(line);
            } else if (line.startsWith("{\"netmap\":")) {
                counters.fullNetmaps.increment();
                FullNetmapMessage full = Json.mapper().readValue(line, FullNetmapMessage.class);
                SignedNetmap signed =
                        new SignedNetmap(full.netmap(), full.deltas() == null ? List.of() : full.deltas());
                version = NetmapVersion.of(signed);
                checkExpected(NetmapVersion.payload(signed) + signed.deltas());
                verifiedNetmap =
                        verifiedNetmap == null ? null : joinedNode.verifier().verify(signed, 1);
            } else if (line.startsWith("{\"excluded\":")) {
                counters.removalNotices.increment();
            }
        } catch (MissedNetmapDeltaException e) {
            counters.deltaGaps.increment();
            version = version.withoutSigner();
            scheduler.execute(source::disconnect);
        } catch (CryptoException e) {
            counters.verificationFailures.increment();
        }
        updateVersion(version);
    }

    private void checkExpected(String json) {
        if (expectedText != null && json.contains(expectedText)) {
            expectedText = null;
            receivedAtNanos = System.nanoTime();
        }
    }

    private void applyDelta(String line) throws MissedNetmapDeltaException {
        VerifiedNetmap current = verifiedNetmap;
        if (current != null) {
            verifiedNetmap = joinedNode.verifier().applyDelta(current, line, 1);
        }
    }

    private synchronized void updateVersion(NetmapVersion version) {
        netmapVersion = version;
        backoffMillis = MIN_BACKOFF_MILLIS;
        Runnable callback = firstMessageCallback;
        if (callback != null) {
            firstMessageCallback = null;
            callback.run();
        }
    }

    void close() {
        closed = true;
        tasks.forEach(task -> task.cancel(false));
        WatchConnection current = connection;
        if (current != null) {
            current.disconnect();
        }
    }
}
