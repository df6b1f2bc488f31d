package io.wgfabric.manager.rest;

import io.wgfabric.api.NodeId;
import io.wgfabric.manager.http.RestResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One watch stream. Between the publisher and the client are two slots: the newest announcement of the configuration,
 * and a line of another kind; each takes the place of one that was not sent yet. The stream remembers what it was told
 * last, and asks the announcement for what follows when the client can take more: so a slow client costs no memory, and
 * catches up in as few lines as there are by then. Nothing here blocks; one write at a time is under way. Thread-safe.
 */
final class Watcher {
    /** The bytes that are written at once, so that a slow client that still reads shows progress. */
    private static final int CHUNK = 64 << 10;

    private final NodeId node;
    private final Instant expires;
    private final int authority;
    private final RestResponse.StreamOutput output;
    private final Probes probes;
    private final Executor writers;
    private final LongConsumer onTold;
    private final Consumer<Watcher> onEnd;

    /** The newest announcement, sent or not. */
    private @Nullable Announcement last;

    private @Nullable Announcement announced;

    /** The time when the oldest change was announced that is not being sent yet; null if there is none. */
    private @Nullable Long announcedNanos;

    /** The time when the oldest change was announced that is being sent; null if there is none. */
    private @Nullable Long tellingNanos;

    private volatile Announcement.Told told;
    private @Nullable ByteBuffer waiting;

    /** The line to send if there is nothing else to send first; null once anything was sent. */
    private @Nullable ByteBuffer greeting;

    private @Nullable ByteBuffer current;
    private boolean greeted;
    private boolean lastIsWaiting;
    private boolean writing;
    private boolean ended;
    private long progressNanos = System.nanoTime();

    /**
     * @param expires when the certificate expires that opened the stream
     * @param told what the node has already
     * @param authority the generation of the authority that issued the certificate
     * @param writers the threads that encrypt and send lines
     * @param onTold receives how many nanoseconds it took from an announcement until all of it was sent
     * @param onEnd called once when the stream is over, for whatever reason
     */
    Watcher(
            NodeId node,
            Announcement.Told told,
            Instant expires,
            int authority,
            RestResponse.StreamOutput output,
            Executor writers,
            LongConsumer onTold,
            Consumer<Watcher> onEnd) {
        this.node = node;
        this.told = told;
        this.expires = expires;
        this.authority = authority;
        this.output = output;
        probes = new Probes(output::probe);
        this.writers = writers;
        this.onTold = onTold;
        this.onEnd = onEnd;
    }

    NodeId node() {
        return node;
    }

    Probes probes() {
        return probes;
    }

    boolean isExpired(Instant now) {
        return now.isAfter(expires);
    }

    /** Returns whether the certificate is from an authority before this one. */
    boolean isBefore(int oldest) {
        return authority < oldest;
    }

    /** Returns what the node has been told, including what is being sent. */
    Announcement.Told told() {
        return told;
    }

    /** Tells the node of a configuration, as far as it has not been told. */
    void announce(Announcement newest) {
        synchronized (this) {
            Announcement before = last;
            if (ended || lastIsWaiting || newest == before) {
                return;
            }
            if (before != null && !before.isOfTheSame(newest)) {
                // The node has become a spoke, or is none any more: no delta leads from one kind of configuration to
                // the other.
                told = new Announcement.Told(told.seen(), null);
            }
            last = newest;
            announcedNanos = announcedNanos == null ? (Long) System.nanoTime() : announcedNanos;
            announced = newest;
            if (!begin()) {
                return;
            }
        }
        writers.execute(this::writeNext);
    }

    /** Withdraws what was announced and not sent yet, since the node must not know of it. */
    synchronized void retract() {
        announced = null;
        announcedNanos = null;
        last = null;
    }

    /** Returns the newest announcement; null if there was none yet. */
    synchronized @Nullable Announcement last() {
        return last;
    }

    /**
     * Starts the stream at once: with what was put here before, or with this line if the node knows all that already.
     * Otherwise the node would wait for the next change or ping to learn that it is served, and take this manager for a
     * dead one.
     */
    void greet(byte[] line) {
        synchronized (this) {
            if (ended || greeted) {
                return;
            }
            greeting = ByteBuffer.wrap(line).asReadOnlyBuffer();
            if (!begin()) {
                return;
            }
        }
        writers.execute(this::writeNext);
    }

    /** Puts a line into the slot, in place of one that was not sent yet. */
    void offer(byte[] line) {
        put(line, false);
    }

    /** Puts the last line into the slot; after it the stream ends. */
    void finish(byte[] line) {
        put(line, true);
    }

    private void put(byte[] line, boolean last) {
        synchronized (this) {
            if (ended || lastIsWaiting) {
                return;
            }
            waiting = ByteBuffer.wrap(line).asReadOnlyBuffer();
            lastIsWaiting = last;
            if (last) {
                announced = null;
            }
            if (!begin()) {
                return;
            }
        }
        writers.execute(this::writeNext);
    }

    /** Returns whether the caller has to start the writing; called with the lock. */
    private boolean begin() {
        if (writing) {
            return false;
        }
        writing = true;
        progressNanos = System.nanoTime();
        return true;
    }

    /** Puts a ping into the slot if the stream was silent that long and has nothing to say. */
    void ping(byte[] line, long silenceNanos) {
        synchronized (this) {
            if (writing || System.nanoTime() - progressNanos < silenceNanos) {
                return;
            }
        }
        offer(line);
    }

    /** Returns whether a write has made no progress for that long. */
    synchronized boolean isStalled(long nanos) {
        return writing && !ended && System.nanoTime() - progressNanos >= nanos;
    }

    private void writeNext() {
        ByteBuffer line = line();
        if (line == null) {
            return;
        }
        ByteBuffer chunk;
        boolean last;
        synchronized (this) {
            chunk = line.slice(line.position(), Math.min(CHUNK, line.remaining()));
            line.position(line.position() + chunk.remaining());
            last = lastIsWaiting && waiting == null && !line.hasRemaining();
        }
        output.write(chunk, last, failure -> {
            if (failure == null) {
                written(last);
            } else {
                end(failure);
            }
        });
    }

    /**
     * Returns the rest of the line that is being written, or else the next one; null if there is none, and then nothing
     * is written.
     */
    private @Nullable ByteBuffer line() {
        while (true) {
            Announcement newest;
            synchronized (this) {
                if (ended || (current != null && current.hasRemaining())) {
                    return current;
                }
                newest = announced;
                current = waiting == null && newest == null ? greeting : waiting;
                waiting = null;
                if (current != null || newest == null) {
                    writing = current != null;
                    begun();
                    return current;
                }
            }
            // This runs without the lock, since it may have to encode a full configuration.
            Announcement.Lines news = newest.after(told);
            synchronized (this) {
                if (ended) {
                    return null;
                }
                if (news == null && announced == newest) {
                    announced = null;
                    announcedNanos = null;
                } else if (news != null && announced != null) {
                    told = news.then();
                    tellingNanos = announcedNanos;
                    announcedNanos = null;
                    current = ByteBuffer.wrap(news.bytes()).asReadOnlyBuffer();
                    begun();
                    return current;
                }
            }
        }
    }

    /** Ends the greeting; called with the lock, once it is known what is written next. */
    private void begun() {
        greeted |= current != null;
        greeting = null;
    }

    private void written(boolean last) {
        Long since = null;
        long now = System.nanoTime();
        synchronized (this) {
            progressNanos = now;
            if (current == null || !current.hasRemaining()) {
                since = tellingNanos;
                tellingNanos = null;
            }
        }
        if (since != null) {
            onTold.accept(now - since);
        }
        if (last) {
            if (over()) {
                output.end(null);
            }
        } else {
            writers.execute(this::writeNext);
        }
    }

    /** Drops the stream: the client is gone, or does not read. */
    void end(Throwable cause) {
        if (over()) {
            output.end(cause);
        }
    }

    void drop(String why) {
        end(new IOException(why));
    }

    synchronized boolean isOver() {
        return ended;
    }

    private boolean over() {
        synchronized (this) {
            if (ended) {
                return false;
            }
            ended = true;
            announced = null;
            waiting = null;
            greeting = null;
            current = null;
        }
        onEnd.accept(this);
        return true;
    }
}
