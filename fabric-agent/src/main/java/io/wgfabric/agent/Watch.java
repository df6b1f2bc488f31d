package io.wgfabric.agent;

import io.wgfabric.api.Revision;
import io.wgfabric.api.StateVersion;
import io.wgfabric.core.codec.RecordCodec;
import io.wgfabric.core.netmap.SignedDelta;
import io.wgfabric.core.netmap.SignedNetmap;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * Listens to one manager, and to another one when that falls silent: one stream of lines over HTTP/2 that carries each
 * new configuration and, in between, signs of life. Runs on a thread of its own until it is closed.
 */
final class Watch implements AutoCloseable {
    /** The time without a sign of life after which a manager counts as dead; it gives one every 2 s. */
    static final Duration SILENCE = Duration.ofSeconds(5);

    /** The beginning of a sign of life. Most lines are of this kind, and they have nothing more to say. */
    private static final String SIGN_OF_LIFE = "{\"ping\":";

    static final Duration MIN_PAUSE = Duration.ofMillis(100);
    static final Duration MAX_PAUSE = Duration.ofSeconds(3);

    /**
     * The longest pause while this node is shut out: each request is refused, and an operator who lets the node in can
     * wait.
     */
    static final Duration MAX_PAUSE_OUTSIDE = Duration.ofSeconds(30);

    private static final Logger LOGGER = System.getLogger(Watch.class.getName());

    /** A listener gets the messages of the managers. It is called on the watch's thread. */
    interface Listener {
        /** Returns a query that says what the node has already, so that it is told only what follows; may be empty. */
        String query();

        /** Hears that a manager has opened a stream. */
        void opened();

        /**
         * Takes a configuration as a manager sent it, not verified yet.
         *
         * @return whether the stream may go on; if not, another is opened
         */
        boolean netmap(SignedNetmap signed);

        /** Takes a delta in the line in which it came, not verified yet; returns whether the stream may go on. */
        boolean delta(String line);

        /** Hears that this node waits for an operator's approval; the stream goes on, and tells when it is given. */
        void pending(String message);

        /**
         * Hears that a manager refuses this node, such as one that is no active member.
         *
         * @param asOf the state that it decides from
         * @return whether the other managers would say the same until somebody lets the node in
         */
        boolean gone(String slug, String message, StateVersion asOf);
    }

    /** One line of the stream that is no delta. */
    record Line(
            @Nullable String netmap,
            @Nullable List<String> deltas,
            @Nullable String pending,
            @Nullable Long ping,
            @Nullable String gone,
            @Nullable Long epoch,
            @Nullable Long revision) {
        StateVersion asOf() {
            Long ofEpoch = epoch;
            Long number = revision;
            return ofEpoch == null || number == null
                    ? StateVersion.NONE
                    : new StateVersion(ofEpoch, new Revision(number));
        }
    }

    private final ControlClient client;
    private final Listener listener;
    private final Thread reader;
    private final Thread guard;
    private volatile boolean closed;
    private volatile long lastLineNanos;
    private volatile @Nullable InputStream open;
    private final AtomicLong opened = new AtomicLong();

    /** Whether the reader waits for a manager to open a stream; guarded by this. Only then it may be interrupted. */
    private boolean connecting;

    Watch(ControlClient client, Listener listener) {
        this.client = client;
        this.listener = listener;
        reader = daemon("fabric-watch", this::run);
        guard = daemon("fabric-watch-guard", this::guard);
    }

    private static Thread daemon(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    void start() {
        reader.start();
        guard.start();
    }

    /**
     * Returns how many streams managers have opened to this node: one, and one for each that broke off or was given up.
     */
    long opened() {
        return opened.get();
    }

    /** Returns the number of the stream that is open now, counted from 1; 0 if none is open. */
    long stream() {
        return open == null ? 0 : opened.get();
    }

    private void run() {
        Duration pause = MIN_PAUSE;
        while (!closed) {
            Duration longest = MAX_PAUSE;
            try (InputStream stream = connect("/v1/watch" + listener.query())) {
                lastLineNanos = System.nanoTime();
                open = stream;
                opened.incrementAndGet();
                listener.opened();
                Duration before = pause;
                pause = MIN_PAUSE;
                if (!read(stream)) {
                    pause = before;
                }
            } catch (ControlException e) {
                if (e.isRefusal()) {
                    boolean outside = listener.gone(e.slug(), String.valueOf(e.getMessage()), e.asOf());
                    longest = outside ? MAX_PAUSE_OUTSIDE : MAX_PAUSE;
                } else {
                    LOGGER.log(Level.DEBUG, "no manager to watch: {0}", e.getMessage());
                }
            } catch (IOException | RuntimeException e) {
                // Without a watch this node hears nothing, so it goes on with the next manager, whatever this one sent.
                LOGGER.log(Level.DEBUG, "the watch broke off: {0}", e.getMessage());
            } finally {
                open = null;
            }
            // Jitter, so that the agents of a dead manager do not all come to the next one in the same moment.
            LockSupport.parkNanos(
                    pause.toNanos() / 2 + ThreadLocalRandom.current().nextLong(pause.toNanos()));
            pause = next(pause, longest);
        }
    }

    private InputStream connect(String path) {
        synchronized (this) {
            connecting = true;
        }
        try {
            return client.open(path);
        } finally {
            synchronized (this) {
                connecting = false;
                // An interrupt that came late would close the file to which the listener writes next.
                var unused = Thread.interrupted();
            }
        }
    }

    static Duration next(Duration pause, Duration longest) {
        Duration twice = pause.multipliedBy(2);
        return twice.compareTo(longest) < 0 ? twice : longest;
    }

    /**
     * Reads the stream and returns whether it ended by itself; if not, the manager's messages are of no use to this
     * node.
     */
    private boolean read(InputStream stream) throws IOException {
        BufferedReader lines = new BufferedReader(new InputStreamReader(stream, StandardCharsets.UTF_8));
        String text = lines.readLine();
        while (text != null && !closed) {
            lastLineNanos = System.nanoTime();
            if (!hear(text)) {
                return false;
            }
            text = lines.readLine();
        }
        return true;
    }

    private boolean hear(String text) throws IOException {
        if (text.startsWith(SIGN_OF_LIFE)) {
            return true;
        }
        if (SignedDelta.hasDeltaFraming(text)) {
            return listener.delta(text);
        }
        Line line;
        try {
            line = RecordCodec.readResponse(text.getBytes(StandardCharsets.UTF_8), Line.class);
        } catch (JacksonException e) {
            throw new IOException("a manager sent a line that cannot be read", e);
        }
        String netmap = line.netmap();
        if (netmap != null) {
            return listener.netmap(new SignedNetmap(netmap, line.deltas() == null ? List.of() : line.deltas()));
        }
        if (line.pending() != null) {
            listener.pending(line.pending());
        }
        if (line.gone() != null) {
            var unused = listener.gone("node-" + line.gone().split(":", 2)[0], line.gone(), line.asOf());
        }
        return true;
    }

    /** Ends a read that waits for a manager that has died without a word. */
    private void guard() {
        long wait = SILENCE.toNanos();
        while (!closed) {
            LockSupport.parkNanos(wait);
            InputStream stream = open;
            long silent = stream == null ? 0 : System.nanoTime() - lastLineNanos;
            if (stream != null && silent > SILENCE.toNanos()) {
                lastLineNanos = System.nanoTime();
                // Waiting for this manager again would take so long that the others report the node offline.
                client.demoteStreamManager();
                client.reconnect();
                closeQuietly(stream);
            }
            // The next check comes no sooner than it may be due: at rest a node wakes up as seldom as it can.
            wait = Math.max(SILENCE.toNanos() - silent, SILENCE.toNanos() / 10);
        }
    }

    /** Ends the stream, the wait for it or the pause before it, so that the next one is opened. */
    void reopen() {
        synchronized (this) {
            if (connecting) {
                reader.interrupt();
            }
        }
        LockSupport.unpark(reader);
        InputStream stream = open;
        if (stream != null) {
            closeQuietly(stream);
        }
    }

    private static void closeQuietly(InputStream stream) {
        try {
            stream.close();
        } catch (IOException e) {
            LOGGER.log(Level.DEBUG, "a broken stream: {0}", e.getMessage());
        }
    }

    @Override
    public void close() {
        closed = true;
        InputStream stream = open;
        if (stream != null) {
            closeQuietly(stream);
        }
        LockSupport.unpark(reader);
        LockSupport.unpark(guard);
    }
}
