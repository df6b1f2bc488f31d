package io.wgfabric.scale.dataplane;

import io.wgfabric.scale.probe.Probe;
import io.wgfabric.scale.probe.ProbeSockets;
import io.wgfabric.simulation.internal.machine.Await;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures pauses in a TCP stream between two nodes. The sender writes small chunks at a steady rate, so
 * the receiver can measure stalls to the millisecond; iperf3 resolves only tenths of a second.
 *
 * <p>The commands are {@code listen CHUNK_BYTES}, {@code send ADDRESS CHUNK_BYTES}, {@code chunks}, which counts those received in order, and
 * {@code stall}, which returns the longest stall in milliseconds since its previous call.
 */
public final class TcpStallProbe extends Probe {
    static final int PORT = 9_998;

    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private long lastArrivalNanos = System.nanoTime();
    private long maxStallNanos;
    private long chunks;

    public TcpStallProbe(ProbeSockets sockets) {
        super(sockets);
    }

    @Override
    protected synchronized String execute(String[] words) throws IOException {
        switch (words[0]) {
            case "listen" -> {
                ServerSocket server = own(sockets.listen(new InetSocketAddress(PORT)));
                start(() -> read(own(server.accept()), Integer.parseInt(words[1])));
            }
            case "send" -> {
                Socket socket = own(sockets.newSocket());
                socket.setTcpNoDelay(true);
                socket.connect(new InetSocketAddress(words[1], PORT), (int) Await.DEFAULT_TIMEOUT.toMillis());
                start(() -> send(socket.getOutputStream(), Integer.parseInt(words[2])));
            }
            case "chunks" -> {
                return Long.toString(chunks);
            }
            case "stall" -> {
                return Double.toString(getAndResetMaxStall() / 1e6);
            }
            default -> throw new IllegalArgumentException("unknown command: " + words[0]);
        }
        return "";
    }

    private static void send(OutputStream out, int chunkBytes) throws IOException {
        ByteBuffer chunk = ByteBuffer.allocate(chunkBytes);
        long startNanos = System.nanoTime();
        for (long sequence = 0; true; sequence++) {
            LockSupport.parkNanos(startNanos + sequence * INTERVAL_NANOS - System.nanoTime());
            out.write(chunk.putLong(0, sequence).array());
        }
    }

    private synchronized long getAndResetMaxStall() {
        long stallNanos = Math.max(maxStallNanos, System.nanoTime() - lastArrivalNanos);
        maxStallNanos = 0;
        return stallNanos;
    }

    private synchronized void recordArrival(long sequence) {
        if (sequence != chunks) {
            throw new IllegalStateException("received chunk " + sequence + " instead of " + chunks);
        }
        chunks++;
        long now = System.nanoTime();
        maxStallNanos = Math.max(maxStallNanos, now - lastArrivalNanos);
        lastArrivalNanos = now;
    }

    private void read(Socket socket, int chunkBytes) throws IOException {
        ByteBuffer chunk = ByteBuffer.allocate(chunkBytes);
        while (socket.getInputStream().readNBytes(chunk.array(), 0, chunkBytes) == chunkBytes) {
            recordArrival(chunk.getLong(0));
        }
    }
}
