package io.wgfabric.cli;

import io.wgfabric.protocol.internal.BuildVersion;
import java.io.EOFException;
import java.io.IOException;
import java.net.URL;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;

/**
 * A Unix socket connection that forwards a CLI command to the local node process. Each frame has a type, a length and
 * UTF-8 text.
 *
 * <pre>
 * client   COMMAND        PROCEED                        LINE
 * server            READY         OUT, ERR, READ_LINE ...      EXIT
 * </pre>
 *
 * <p>A server declines a command by closing the connection instead of sending {@code READY}. Nothing runs before {@code
 * PROCEED}, so a client that times out can safely run the command itself. Not thread-safe.
 */
final class LocalCliSocketConnection implements AutoCloseable {
    static final int MAX_TEXT_LENGTH = 32 << 10;

    /** The delimiter for sending a command line as one string. Program arguments cannot contain it. */
    static final String SEPARATOR = "\0";

    enum FrameType {
        /** The CLI's request to run a command. It carries the {@link #buildId}, terminal capabilities and arguments. */
        COMMAND,
        READY,
        PROCEED,
        OUT,
        ERR,
        READ_LINE,
        LINE,
        EXIT
    }

    record Frame(FrameType type, String text) {}

    private static final int HEADER_BYTES = Byte.BYTES + Integer.BYTES;

    private final SocketChannel socket;

    LocalCliSocketConnection(SocketChannel socket) {
        this.socket = socket;
    }

    /** Identifies this build by its JAR path. A node of another build must not run commands, as output could differ. */
    static String buildId() {
        URL jar = LocalCliSocketConnection.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation();
        // On Java 25, classes from a CDS archive have no location if the installation was moved.
        return jar == null ? BuildVersion.text() : jar.getPath();
    }

    @SuppressWarnings("EnumOrdinal") // both ends run the same build
    void send(FrameType type, String text) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        ByteBuffer frame = ByteBuffer.allocate(HEADER_BYTES + bytes.length);
        frame.put((byte) type.ordinal()).putInt(bytes.length).put(bytes).flip();
        while (frame.hasRemaining()) {
            socket.write(frame);
        }
    }

    Frame receive() throws IOException {
        ByteBuffer header = read(HEADER_BYTES);
        int type = header.get(0);
        int length = header.getInt(1);
        if (type < 0 || type >= FrameType.values().length || length < 0 || length > 3 * MAX_TEXT_LENGTH) {
            throw new IOException("received a malformed message on the socket between the CLI and the local node");
        }
        return new Frame(FrameType.values()[type], new String(read(length).array(), StandardCharsets.UTF_8));
    }

    String expect(FrameType type) throws IOException {
        Frame frame = receive();
        if (frame.type() != type) {
            throw new IOException("protocol error between the CLI and the local node: expected frame " + type
                    + " but received " + frame.type());
        }
        return frame.text();
    }

    private ByteBuffer read(int length) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        while (bytes.hasRemaining()) {
            if (socket.read(bytes) < 0) {
                throw new EOFException("the connection between the CLI and the local node was closed during a command");
            }
        }
        return bytes;
    }

    /** Schedules this connection to close after a timeout. Cancel the returned watchdog to keep it open. */
    Watchdog closeAfter(long seconds) {
        Watchdog watchdog = new Watchdog(seconds);
        watchdog.start();
        return watchdog;
    }

    final class Watchdog extends Thread {
        private final long seconds;
        private boolean canceled;

        private Watchdog(long seconds) {
            super("fabric-command-timeout");
            this.seconds = seconds;
            setDaemon(true);
        }

        @Override
        public void run() {
            try {
                TimeUnit.SECONDS.sleep(seconds);
                expire();
            } catch (InterruptedException e) {
                // Canceled.
            }
        }

        private synchronized void expire() {
            if (!canceled) {
                close();
            }
        }

        /** Cancels the timeout. On return, the connection is either already closed or stays open. */
        synchronized void cancel() {
            canceled = true;
            interrupt();
        }
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            // Safe to ignore: nothing remains to be sent.
        }
    }
}
