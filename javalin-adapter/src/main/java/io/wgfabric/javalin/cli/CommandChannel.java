package io.wgfabric.javalin.cli;

import io.wgfabric.core.wire.BuildVersion;
import java.io.EOFException;
import java.io.IOException;
import java.net.URL;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;

/**
 * The connection between {@link Start} and a {@link CommandServer}. A frame is a kind, a length and a text in UTF-8.
 *
 * <pre>
 * Start           COMMAND        GO                  LINE
 * CommandServer           READY      OUT, ERR, ASK ...     EXIT
 * </pre>
 *
 * <p>A server that does not take a command closes the connection in the place of {@code READY}. Nothing runs before
 * {@code GO}, so a caller that got tired of waiting can run the command itself. One thread uses a channel.
 */
final class CommandChannel implements AutoCloseable {
    /** The greatest length of a frame's text, in characters. */
    static final int MAX_TEXT = 32 << 10;

    /** What stands between the words of a {@code COMMAND}; no argument of a program can have it. */
    static final String SEPARATOR = "\0";

    enum Kind {
        /** Has the {@link #build}, the terminal as three digits, and the arguments. */
        COMMAND,
        READY,
        GO,
        OUT,
        ERR,
        /** Asks for a {@code LINE} of standard input. */
        ASK,
        LINE,
        EXIT
    }

    record Frame(Kind kind, String text) {}

    private static final int HEADER = Byte.BYTES + Integer.BYTES;

    private final SocketChannel socket;

    CommandChannel(SocketChannel socket) {
        this.socket = socket;
    }

    /**
     * Names this build by the path of this class's jar, which has its version. A node that still runs another one would
     * print what the command that was typed does not.
     */
    static String build() {
        URL jar = CommandChannel.class.getProtectionDomain().getCodeSource().getLocation();
        // Java 25 has no path for the classes of an archive whose folder was moved.
        return jar == null ? BuildVersion.text() : jar.getPath();
    }

    @SuppressWarnings("EnumOrdinal") // both ends are one build
    void send(Kind kind, String text) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        ByteBuffer frame = ByteBuffer.allocate(HEADER + bytes.length);
        frame.put((byte) kind.ordinal()).putInt(bytes.length).put(bytes).flip();
        while (frame.hasRemaining()) {
            socket.write(frame);
        }
    }

    /** @throws IOException if the other end is gone, or does not keep to the form */
    Frame receive() throws IOException {
        ByteBuffer header = read(HEADER);
        int kind = header.get(0);
        int length = header.getInt(1);
        if (kind < 0 || kind >= Kind.values().length || length < 0 || length > 3 * MAX_TEXT) {
            throw new IOException("this is no frame of a command");
        }
        return new Frame(Kind.values()[kind], new String(read(length).array(), StandardCharsets.UTF_8));
    }

    /** Returns the text of the next frame, which must be of this kind. */
    String expect(Kind kind) throws IOException {
        Frame frame = receive();
        if (frame.kind() != kind) {
            throw new IOException("expected " + kind + ", and got " + frame.kind());
        }
        return frame.text();
    }

    private ByteBuffer read(int length) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        while (bytes.hasRemaining()) {
            if (socket.read(bytes) < 0) {
                throw new EOFException("the other end is gone");
            }
        }
        return bytes;
    }

    /** Closes this channel after a time, unless the limit is lifted before. */
    Limit closeAfter(long seconds) {
        Limit limit = new Limit(seconds);
        limit.start();
        return limit;
    }

    /** A time limit of this channel. */
    final class Limit extends Thread {
        private final long seconds;
        private boolean lifted;

        private Limit(long seconds) {
            super("fabric-command-limit");
            this.seconds = seconds;
            setDaemon(true);
        }

        @Override
        public void run() {
            try {
                TimeUnit.SECONDS.sleep(seconds);
                expire();
            } catch (InterruptedException e) {
                // It was lifted.
            }
        }

        private synchronized void expire() {
            if (!lifted) {
                close();
            }
        }

        /** Ends the limit: the channel is closed by now, or stays open. */
        synchronized void lift() {
            lifted = true;
            interrupt();
        }
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            // Nothing is left to send.
        }
    }
}
