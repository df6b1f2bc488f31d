package io.wgfabric.scale.agents;

import io.wgfabric.api.Revision;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.netmap.NetmapGapException;
import io.wgfabric.core.netmap.SignedNetmap;
import io.wgfabric.core.netmap.VerifiedNetmap;
import io.wgfabric.core.presence.PresenceTracker;
import io.wgfabric.core.wire.Heartbeat;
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
 * A member of the fabric that has no tunnel. It follows one manager's watch stream over a connection of its own, asks
 * the next one when that ends or is silent, with an agent's waits, and sends heartbeats. It believes what it hears;
 * some agents verify every line as an agent does.
 */
final class LightAgent {
    /**
     * The limits of a real agent: for a connection, and for one after a round of managers that were slower; for an
     * answer, for silence, and for pauses.
     */
    private static final Duration CONNECT = Duration.ofMillis(1_500);

    private static final Duration LONG_CONNECT = Duration.ofSeconds(8);
    private static final long ANSWER_NANOS = Duration.ofSeconds(12).toNanos();
    private static final long SILENCE_NANOS = Duration.ofSeconds(5).toNanos();
    private static final long GUARD_MILLIS = 500;
    private static final long MIN_PAUSE_MILLIS = 100;
    private static final long MAX_PAUSE_MILLIS = 3_000;

    private static final HttpFields JSON = HttpFields.build().put("Content-Type", "application/json");

    /** A line with a full configuration. */
    private record Full(String netmap, @Nullable List<String> deltas) {}

    private final JoinedNode membership;
    private final List<String> managers;
    private final SharedClient connections;
    private final SslContextFactory.Client identity;
    private final ScheduledExecutorService timer;
    private final Counts counts;
    private final List<Future<?>> tasks = new CopyOnWriteArrayList<>();

    private volatile Told told;
    private volatile @Nullable VerifiedNetmap verified;
    private volatile @Nullable Watching watching;
    private volatile @Nullable Runnable firstLine;
    private volatile boolean closed;

    /** The text that it listens for, until it has heard that. Guarded by this, like the next one. */
    private @Nullable String awaited;

    private @Nullable Long heardNanos;

    /** Guarded by this, like the next three. */
    private int at;

    private int failures;
    private boolean patient;
    private long pauseMillis = MIN_PAUSE_MILLIS;

    /** @param managers the first is asked first */
    LightAgent(
            JoinedNode membership,
            List<String> managers,
            SharedClient connections,
            ScheduledExecutorService timer,
            Counts counts) {
        this.membership = membership;
        this.managers = List.copyOf(managers);
        this.connections = connections;
        this.timer = timer;
        this.counts = counts;
        told = membership.told();
        verified = membership.verified();
        identity = SharedClient.identity(membership.tls());
    }

    JoinedNode membership() {
        return membership;
    }

    /** @param whenTold runs once, when a manager has told the first thing */
    void start(Runnable whenTold) {
        firstLine = whenTold;
        open();
        long period = PresenceTracker.HEARTBEAT_INTERVAL.toMillis();
        long offset = ThreadLocalRandom.current().nextLong(period);
        tasks.add(timer.scheduleWithFixedDelay(this::beat, offset, period, TimeUnit.MILLISECONDS));
        tasks.add(timer.scheduleWithFixedDelay(this::guard, period, GUARD_MILLIS, TimeUnit.MILLISECONDS));
    }

    /** Forgets what it heard before, and waits for a configuration that has this in its JSON. */
    synchronized void listen(String text) {
        awaited = text;
        heardNanos = null;
    }

    /** Returns the time at which it heard that; null before. */
    synchronized @Nullable Long heardNanos() {
        return heardNanos;
    }

    private synchronized void open() {
        if (closed) {
            return;
        }
        counts.opened.increment();
        Watching next = new Watching(managers.get(at));
        watching = next;
        var unused = connections
                .open(next.manager, identity, patient ? LONG_CONNECT : CONNECT)
                .whenComplete(next::connected);
    }

    /**
     * Handles the end of a stream, or that there was none: the next manager is asked at once, and after a round of them
     * there is a pause.
     */
    private synchronized void ended(Watching one, boolean slow) {
        if (watching != one) {
            return;
        }
        watching = null;
        patient |= slow;
        if (one.isHeard) {
            failures = 0;
            patient = false;
        } else {
            failures++;
            at = (at + 1) % managers.size();
        }
        if (closed) {
            return;
        }
        if (failures % managers.size() != 0) {
            open();
            return;
        }
        long pause = pauseMillis / 2 + ThreadLocalRandom.current().nextLong(pauseMillis);
        pauseMillis = Math.min(2 * pauseMillis, MAX_PAUSE_MILLIS);
        tasks.removeIf(Future::isDone);
        tasks.add(timer.schedule(this::open, pause, TimeUnit.MILLISECONDS));
    }

    /** Ends a stream of a manager that has died without a word, or that does not answer. */
    private void guard() {
        Watching current = watching;
        if (current != null && current.isOverdue()) {
            counts.silences.increment();
            current.end();
        }
    }

    private void beat() {
        Watching current = watching;
        Session session = current == null ? null : current.session;
        if (current == null || session == null) {
            counts.lostBeats.increment();
            return;
        }
        Told now = told;
        Revision revision = new Revision(now.revision());
        Heartbeat heartbeat = new Heartbeat(now.epoch(), revision, revision, "light", Heartbeat.NO_TUNNEL, 0);
        ByteBuffer body = ByteBuffer.wrap(Json.mapper().writeValueAsBytes(heartbeat));
        HeadersFrame request = SharedClient.request("POST", current.manager, "/v1/heartbeat", JSON, false);
        var unused = session.newStream(request, new Beat())
                .thenCompose(stream -> stream.data(new DataFrame(stream.getId(), body, true)))
                .exceptionally(failure -> {
                    counts.lostBeats.increment();
                    return null;
                });
    }

    private static boolean isOk(HeadersFrame frame) {
        return frame.getMetaData() instanceof MetaData.Response response && HttpStatus.isSuccess(response.getStatus());
    }

    /** The answer to a heartbeat, of which only the status counts. */
    private final class Beat implements Stream.Listener {
        @Override
        public void onHeaders(Stream stream, HeadersFrame frame) {
            (isOk(frame) ? counts.beats : counts.lostBeats).increment();
            if (!frame.isEndStream()) {
                stream.demand();
            }
        }

        @Override
        public void onDataAvailable(Stream stream) {
            drain(stream, bytes -> {});
        }
    }

    private interface Bytes {
        void take(ByteBuffer bytes);
    }

    private static void drain(Stream stream, Bytes reader) {
        Stream.Data data = stream.readData();
        boolean last = false;
        while (data != null && !last) {
            reader.take(data.frame().getByteBuffer());
            last = data.frame().isEndStream();
            data.release();
            data = last ? null : stream.readData();
        }
        if (!last) {
            stream.demand();
        }
    }

    /** A connection to one manager, and the stream over it. */
    private final class Watching implements Stream.Listener {
        private final String manager;
        private final ByteArrayOutputStream line = new ByteArrayOutputStream(512);
        private volatile @Nullable Session session;
        private volatile boolean isHeard;
        private volatile long lastNanos = System.nanoTime();

        Watching(String manager) {
            this.manager = manager;
        }

        void connected(@Nullable Session made, @Nullable Throwable failure) {
            if (made == null) {
                Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
                ended(this, cause instanceof TimeoutException);
                return;
            }
            session = made;
            lastNanos = System.nanoTime();
            HeadersFrame request =
                    SharedClient.request("GET", manager, "/v1/watch" + told.query(), HttpFields.EMPTY, true);
            var unused = made.newStream(request, this).exceptionally(refused -> {
                end();
                return null;
            });
        }

        boolean isOverdue() {
            long silence = System.nanoTime() - lastNanos;
            return session != null && silence > (isHeard ? SILENCE_NANOS : ANSWER_NANOS);
        }

        @Override
        public void onHeaders(Stream stream, HeadersFrame frame) {
            lastNanos = System.nanoTime();
            if (isOk(frame)) {
                isHeard = true;
                stream.demand();
            } else {
                counts.refused.increment();
                end();
            }
        }

        @Override
        public void onDataAvailable(Stream stream) {
            lastNanos = System.nanoTime();
            drain(stream, this::take);
        }

        private void take(ByteBuffer bytes) {
            byte[] chunk = new byte[bytes.remaining()];
            bytes.get(chunk);
            int begin = 0;
            for (int i = 0; i < chunk.length; i++) {
                if (chunk[i] == '\n') {
                    line.write(chunk, begin, i - begin);
                    begin = i + 1;
                    String text = line.toString(StandardCharsets.UTF_8);
                    line.reset();
                    hear(this, text);
                }
            }
            line.write(chunk, begin, chunk.length - begin);
        }

        /** Called after a reset too, and when the connection is gone. */
        @Override
        public void onClosed(Stream stream) {
            end();
        }

        void end() {
            Session made = session;
            if (made != null) {
                SharedClient.close(made);
            }
            ended(this, false);
        }
    }

    /** Takes a line of a stream. Lines that were still under way when the stream was given up do not count. */
    private synchronized void hear(Watching from, String line) {
        if (watching != from) {
            return;
        }
        counts.characters.add(line.length());
        Told now = told;
        try {
            if (line.startsWith("{\"signature\":")) {
                counts.deltas.increment();
                now = now.after(line);
                heard(line);
                follow(line);
            } else if (line.startsWith("{\"netmap\":")) {
                counts.fulls.increment();
                Full full = Json.mapper().readValue(line, Full.class);
                SignedNetmap signed =
                        new SignedNetmap(full.netmap(), full.deltas() == null ? List.of() : full.deltas());
                now = Told.of(signed);
                heard(Told.payload(signed) + signed.deltas());
                verified = verified == null ? null : membership.verifier().verify(signed, 1);
            } else if (line.startsWith("{\"gone\":")) {
                counts.gone.increment();
            }
        } catch (NetmapGapException e) {
            counts.gaps.increment();
            now = now.withoutSigner();
            timer.execute(from::end);
        } catch (CryptoException e) {
            counts.disbelieved.increment();
        }
        took(now);
    }

    private void heard(String json) {
        if (awaited != null && json.contains(awaited)) {
            awaited = null;
            heardNanos = System.nanoTime();
        }
    }

    private void follow(String line) throws NetmapGapException {
        VerifiedNetmap have = verified;
        if (have != null) {
            verified = membership.verifier().applyDelta(have, line, 1);
        }
    }

    private synchronized void took(Told now) {
        told = now;
        pauseMillis = MIN_PAUSE_MILLIS;
        Runnable first = firstLine;
        if (first != null) {
            firstLine = null;
            first.run();
        }
    }

    void close() {
        closed = true;
        tasks.forEach(task -> task.cancel(false));
        Watching current = watching;
        if (current != null) {
            current.end();
        }
    }
}
