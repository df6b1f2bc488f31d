package io.wgfabric.scale.bench.member;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * A TCP connection that carries length-prefixed frames: length (4 bytes), type (1), request ID (8), body. Frames queued
 * during a write are batched into the next one. Thread-safe.
 */
final class FramedConnection implements AutoCloseable {
    private static final int HEADER_BYTES = 9;
    private static final int MAX_BODY_BYTES = 1 << 20;

    /** Receives incoming frames on the connection's reader thread. */
    interface FrameListener {
        void onFrame(byte type, long requestId, byte[] body);

        /** Called after the last frame, when the connection has closed. */
        void onClosed();
    }

    @SuppressWarnings("ArrayRecordComponent") // frames are never compared
    private record Frame(byte type, long requestId, byte[] body) {}

    private final Socket socket;
    private final LinkedBlockingQueue<Frame> outgoing = new LinkedBlockingQueue<>();
    private volatile boolean open = true;

    FramedConnection(Socket socket) throws IOException {
        this.socket = socket;
        socket.setTcpNoDelay(true);
    }

    /** Starts the reader and writer threads. No frame is sent before this call. */
    void start(FrameListener listener) {
        startDaemon("link-in", () -> readLoop(listener));
        startDaemon("link-out", this::writeLoop);
    }

    private static void startDaemon(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
    }

    boolean isOpen() {
        return open;
    }

    void send(byte type, long requestId, byte[] body) {
        outgoing.add(new Frame(type, requestId, body));
    }

    private void writeLoop() {
        List<Frame> batch = new ArrayList<>();
        try {
            DataOutputStream out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream(), 1 << 16));
            while (open) {
                batch.add(outgoing.take());
                outgoing.drainTo(batch);
                for (Frame frame : batch) {
                    out.writeInt(HEADER_BYTES + frame.body().length);
                    out.writeByte(frame.type());
                    out.writeLong(frame.requestId());
                    out.write(frame.body());
                }
                out.flush();
                batch.clear();
            }
        } catch (IOException e) {
            close();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void readLoop(FrameListener listener) {
        try {
            DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), 1 << 16));
            while (open) {
                int length = in.readInt() - HEADER_BYTES;
                if (length < 0 || length > MAX_BODY_BYTES) {
                    throw new IOException("invalid frame length: " + length + " bytes");
                }
                byte type = in.readByte();
                long requestId = in.readLong();
                byte[] body = new byte[length];
                in.readFully(body);
                listener.onFrame(type, requestId, body);
            }
        } catch (IOException e) {
            close();
        } finally {
            listener.onClosed();
        }
    }

    @Override
    public void close() {
        open = false;
        outgoing.add(new Frame((byte) 0, 0, new byte[0])); // wakes the writer thread so that it exits
        try {
            socket.close();
        } catch (IOException e) {
            // The socket is being discarded anyway.
        }
    }
}
