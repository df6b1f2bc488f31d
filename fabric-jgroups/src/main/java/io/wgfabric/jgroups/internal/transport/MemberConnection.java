package io.wgfabric.jgroups.internal.transport;

import io.wgfabric.jgroups.internal.membership.MemberId;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketAddress;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLSocket;
import org.jgroups.util.Util;
import org.jspecify.annotations.Nullable;

/**
 * An authenticated connection to another member. One thread reads it and another writes it, so a member that stops
 * responding delays no other. A frame consists of a type (1 byte), a length (4 bytes) and the payload.
 */
final class MemberConnection {
    /** How long a connection may be silent before it is closed. It allows for two late pings. */
    static final Duration SILENCE_TIMEOUT = Duration.ofMillis(3500);

    private static final Duration PING_INTERVAL = Duration.ofSeconds(1);
    private static final int MAX_FRAME_BYTES = 4 << 20;
    private static final int ACCEPTED = 1;

    /** The limit on unsent data. Further frames are dropped, which Raft tolerates. */
    private static final long MAX_QUEUED_BYTES = 16 << 20;

    /** The payload of a full TLS record (RFC 8446, section 5.1). */
    private static final int WRITE_BUFFER_BYTES = 1 << 14;

    @SuppressWarnings("ArrayRecordComponent")
    record Frame(byte type, byte[] payload) {
        /** Keeps an otherwise silent connection open. */
        static final byte PING = 0;
        /** A JGroups message. */
        static final byte MESSAGE = 1;
        /** The advertised addresses of the members to which the sender is connected. */
        static final byte ADDRESSES = 2;
    }

    private static final Frame PING = new Frame(Frame.PING, new byte[0]);
    private static final Frame END = new Frame(Frame.PING, new byte[0]);

    private final Socket socket;
    private final SSLSocket tls;
    private final DataInputStream in;
    private final X509Certificate[] certificates;
    private final Handshake remote;
    private final boolean outbound;
    private final BlockingQueue<Frame> queue = new LinkedBlockingQueue<>();
    private final AtomicLong queuedBytes = new AtomicLong();
    private final CountDownLatch writerStopped = new CountDownLatch(1);
    private volatile List<? extends SocketAddress> reportedAddresses = List.of();
    private volatile @Nullable Long retiredUntilNanos;

    /** Exchanges handshakes over a TLS socket whose certificate has been accepted. */
    MemberConnection(Socket socket, SSLSocket tls, X509Certificate[] certificates, Handshake local) throws IOException {
        this.socket = socket;
        this.tls = tls;
        this.certificates = certificates;
        outbound = tls.getUseClientMode();
        var out = new DataOutputStream(new BufferedOutputStream(tls.getOutputStream()));
        local.writeTo(out);
        out.flush();
        in = new DataInputStream(tls.getInputStream());
        remote = Handshake.readFrom(in);
    }

    /** Accepts the peer, and waits until it has accepted this member. A refused member thus never appears connected. */
    void confirm() throws IOException {
        tls.getOutputStream().write(ACCEPTED);
        if (in.read() != ACCEPTED) {
            throw new IOException("the peer has refused this member");
        }
        tls.setSoTimeout((int) SILENCE_TIMEOUT.toMillis());
    }

    Handshake remote() {
        return remote;
    }

    MemberId member() {
        return remote.member();
    }

    /** Returns the peer's certificate chain, leaf first. */
    X509Certificate[] certificates() {
        return certificates;
    }

    boolean isOutbound() {
        return outbound;
    }

    /** Returns the addresses in the peer's latest {@link Frame#ADDRESSES} frame. */
    List<? extends SocketAddress> reportedAddresses() {
        return reportedAddresses;
    }

    void setReportedAddresses(List<? extends SocketAddress> addresses) {
        reportedAddresses = addresses;
    }

    /** Blocks until the next frame has arrived. */
    Frame read() throws IOException {
        byte type = in.readByte();
        int length = in.readInt();
        if (length < 0 || length > MAX_FRAME_BYTES) {
            throw new IOException("invalid frame length " + length);
        }
        byte[] payload = new byte[length];
        in.readFully(payload);
        return new Frame(type, payload);
    }

    /** Queues a frame without blocking. Thread-safe. */
    void send(Frame frame) {
        if (queuedBytes.get() < MAX_QUEUED_BYTES) {
            queuedBytes.addAndGet(frame.payload().length);
            queue.add(frame);
        }
    }

    /** Writes queued frames and pings until the connection is closed. */
    @SuppressWarnings("ReferenceEquality")
    void runWriter() {
        try {
            var out = new DataOutputStream(new BufferedOutputStream(tls.getOutputStream(), WRITE_BUFFER_BYTES));
            for (Frame frame = nextFrame(); frame != END; frame = nextFrame()) {
                out.writeByte(frame.type());
                out.writeInt(frame.payload().length);
                out.write(frame.payload());
                queuedBytes.addAndGet(-frame.payload().length);
                if (queue.isEmpty()) {
                    out.flush();
                }
            }
            out.flush();
        } catch (IOException | InterruptedException e) {
            Util.close(socket); // makes the reader report the failure
        } finally {
            writerStopped.countDown();
        }
    }

    private Frame nextFrame() throws InterruptedException {
        Frame frame = queue.poll(PING_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        return frame == null ? PING : frame;
    }

    /**
     * Stops writing, because another connection to the same member is used instead. Reading continues briefly: the peer
     * may not have switched yet, and closing would both lose its messages and look like its failure. Thread-safe.
     */
    void retire() {
        retiredUntilNanos = System.nanoTime() + PING_INTERVAL.toNanos();
        queue.add(END);
    }

    /** Returns whether this connection has been retired for so long that the peer must have switched. */
    boolean isExpired() {
        Long until = retiredUntilNanos;
        return until != null && System.nanoTime() - until > 0;
    }

    /** Closes the connection after the queued frames have been written, or after the timeout. Thread-safe. */
    void closeAfterFlush(Duration timeout) {
        queue.add(END);
        try {
            var unused = writerStopped.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        close();
    }

    /** Closes the connection without blocking. Closing the TLS socket instead would wait for a blocked writer. */
    void close() {
        queue.add(END);
        Util.close(socket);
    }
}
