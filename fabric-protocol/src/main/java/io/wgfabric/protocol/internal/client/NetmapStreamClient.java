package io.wgfabric.protocol.internal.client;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import io.wgfabric.protocol.internal.netmap.SignedNetmapDelta;
import io.wgfabric.protocol.internal.wire.Lease;
import io.wgfabric.protocol.internal.wire.ProbeMessages.ProbeInstruction;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * Streams netmap updates from one manager and fails over to another when the stream goes silent. The stream is
 * line-delimited, runs over HTTP/2, and carries keepalives between updates. Runs on its own thread until closed.
 */
public final class NetmapStreamClient implements AutoCloseable {

    /** The line that a manager sends on a stream that has no updates. */
    public static final String KEEPALIVE = "{}";

    /**
     * How often a manager sends {@link #KEEPALIVE}. Load balancers commonly close a connection after an idle minute.
     */
    public static final Duration KEEPALIVE_INTERVAL = Duration.ofSeconds(45);

    /** The silence after which a stream is abandoned, unless a heartbeat has already revealed the failure. */
    private static final Duration READ_TIMEOUT = Duration.ofMinutes(1);

    /** Why an ephemeral peer gives up a node of which a restored cluster has no record. */
    public static final String LOST_IN_RESTORE = "the cluster was restored from a backup that predates this node";

    private static final Logger LOGGER = System.getLogger(NetmapStreamClient.class.getName());

    /** Receives the events of the watch stream. Called on the watch thread. */
    public interface Listener {
        /** Returns the query string that tells the manager which netmap the node already has. May be empty. */
        String query();

        void onOpen();

        /** Called with a full netmap that has not been verified yet. Returns whether to continue the stream. */
        boolean onNetmap(SignedNetmap signed);

        /** Called with a raw delta line that has not been verified yet. Returns whether to continue the stream. */
        boolean onDelta(String line);

        /** Called when this node is awaiting approval. The stream stays open and reports the approval. */
        void onPending(String message);

        /** Called when an operator wants this node to ping a peer. Must not block. */
        void onProbe(ProbeInstruction instruction);

        /** Called when the manager's relay cannot reach this node over UDP. Must not block. */
        void onRelayRefresh();

        /**
         * Called when a manager rejects this node. For example, the node may not be an active member.
         *
         * @param asOf the state version on which the manager based its decision
         */
        void onRejected(String slug, String message, StateVersion asOf);
    }

    /** A JSON message on the stream of netmap updates. A single delta is sent as a raw line instead. */
    record WatchEvent(
            @Nullable String netmap,
            @Nullable List<String> deltas,
            @Nullable String pending,
            @Nullable ProbeInstruction probe,
            @Nullable Boolean refreshRelays,
            @Nullable String excluded,
            @Nullable Long epoch,
            @Nullable Long revision) {
        StateVersion asOf() {
            return epoch == null || revision == null
                    ? StateVersion.NONE
                    : new StateVersion(epoch, new Revision(revision));
        }
    }

    private final ControlPlaneClient client;
    private final Listener listener;
    private final Thread reader;
    private final Thread watchdog;
    private volatile boolean closed;
    private volatile long lastLineNanos;
    private final AtomicReference<@Nullable InputStream> activeStream = new AtomicReference<>();
    private final AtomicLong streamCount = new AtomicLong();

    /** Whether the reader thread is opening a stream. It may be interrupted in that state. Guarded by {@code this}. */
    private boolean connecting;

    public NetmapStreamClient(ControlPlaneClient client, Listener listener) {
        this.client = client;
        this.listener = listener;
        reader = Thread.ofPlatform().daemon().name("fabric-netmap").unstarted(this::run);
        watchdog = Thread.ofPlatform().daemon().name("fabric-watchdog").unstarted(this::runWatchdog);
    }

    public void start() {
        reader.start();
        watchdog.start();
    }

    /** Returns the number of streams opened so far, including reconnects. */
    public long streamCount() {
        return streamCount.get();
    }

    /** Returns the sequence number of the open stream, starting at 1, or 0 if none is open. */
    public long currentStream() {
        return activeStream.get() == null ? 0 : streamCount.get();
    }

    private void run() {
        Backoff backoff = new Backoff();
        while (!closed) {
            ControlPlaneException failure = null;
            try (InputStream stream = connect("/v1/watch" + listener.query())) {
                lastLineNanos = System.nanoTime();
                streamCount.incrementAndGet();
                activeStream.set(stream);
                listener.onOpen();
                read(stream, backoff);
            } catch (ControlPlaneException e) {
                failure = e;
                if (e.isRejection() || e.is(ProblemType.NODE_UNRECOGNIZED)) {
                    listener.onRejected(e.slug(), String.valueOf(e.getMessage()), e.asOf());
                } else {
                    String message = "Cannot open a watch stream to any manager to receive configuration updates: {0}";
                    LOGGER.log(Level.DEBUG, message, e.getMessage());
                }
            } catch (IOException | RuntimeException e) {
                // The node gets no updates without a watch, so reconnect regardless of what this manager sent.
                LOGGER.log(Level.DEBUG, "Watch stream failed: {0}", e.getMessage());
            } finally {
                activeStream.set(null);
            }
            Lease lease = client.lease();
            LockSupport.parkNanos((failure == null ? backoff.next(lease) : backoff.next(failure, lease)).toNanos());
        }
    }

    private InputStream connect(String path) {
        synchronized (this) {
            connecting = true;
        }
        try {
            return client.openStream(path);
        } finally {
            synchronized (this) {
                connecting = false;
                // Clear a late interrupt, which would close the next file channel that the listener writes to.
                var unused = Thread.interrupted();
            }
        }
    }

    /** Passes netmap updates to the listener until the stream ends, or the listener rejects one. */
    private void read(InputStream stream, Backoff backoff) throws IOException {
        BufferedReader lines = new BufferedReader(new InputStreamReader(stream, StandardCharsets.UTF_8));
        boolean isFirst = true;
        for (String text = lines.readLine(); text != null && !closed; text = lines.readLine()) {
            lastLineNanos = System.nanoTime();
            if (!dispatch(text)) {
                return;
            }
            // Every stream starts with a keepalive, even one that fails again and again.
            if (!isFirst) {
                backoff.reset();
            }
            isFirst = false;
        }
    }

    private boolean dispatch(String text) throws IOException {
        if (text.equals(KEEPALIVE)) {
            return true;
        }
        if (SignedNetmapDelta.hasDeltaFraming(text)) {
            return listener.onDelta(text);
        }
        WatchEvent event;
        try {
            event = Json.readTolerant(text.getBytes(StandardCharsets.UTF_8), WatchEvent.class);
        } catch (JacksonException e) {
            throw new IOException(
                    "cannot parse a line of the watch stream, which carries configuration updates from the manager", e);
        }
        String netmap = event.netmap();
        if (netmap != null) {
            return listener.onNetmap(new SignedNetmap(netmap, event.deltas() == null ? List.of() : event.deltas()));
        }
        if (event.pending() != null) {
            listener.onPending(event.pending());
        }
        if (event.probe() != null) {
            listener.onProbe(event.probe());
        }
        if (event.refreshRelays() != null) {
            listener.onRelayRefresh();
        }
        if (event.excluded() != null) {
            listener.onRejected("node-" + event.excluded().split(":", 2)[0], event.excluded(), event.asOf());
        }
        return true;
    }

    /** Returns the reason in a manager's message about a quarantine, expiry or removal, without the leading status. */
    public static String exclusionReason(String message) {
        return message.replaceFirst("^(node \\S+ is )?(quarantined|expired|removed|timed-out): ", "");
    }

    /** Aborts a read that is blocked on an unresponsive manager. */
    private void runWatchdog() {
        while (!closed) {
            long silenceNanos = activeStream.get() == null ? 0 : System.nanoTime() - lastLineNanos;
            if (silenceNanos >= READ_TIMEOUT.toNanos()) {
                lastLineNanos = System.nanoTime();
                abandon(currentStream());
            } else {
                LockSupport.parkNanos(READ_TIMEOUT.toNanos() - silenceNanos);
            }
        }
    }

    /** Moves to another manager because that of the given stream has failed. Ignores a stream that has ended. */
    public void abandon(long stream) {
        InputStream open = activeStream.get();
        // Clearing the stream here keeps the caller's next request from preferring that manager again.
        if (open != null && stream == streamCount.get() && activeStream.compareAndSet(open, null)) {
            client.demoteStreamManager();
            client.reconnect();
            closeQuietly(open);
        }
    }

    /** Forces a reconnect by aborting the current stream, connection attempt or backoff. */
    public void reopen() {
        synchronized (this) {
            if (connecting) {
                reader.interrupt();
            }
        }
        LockSupport.unpark(reader);
        closeQuietly(activeStream.get());
    }

    private static void closeQuietly(@Nullable InputStream stream) {
        try {
            if (stream != null) {
                stream.close();
            }
        } catch (IOException e) {
            LOGGER.log(Level.DEBUG, "Failed to close the update stream from the manager: {0}", e.getMessage());
        }
    }

    @Override
    public void close() {
        closed = true;
        reopen();
        LockSupport.unpark(watchdog);
    }
}
