package io.wgfabric.scale.dataplane;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A program that measures pauses in a TCP stream between two nodes. The sender writes small chunks at a steady rate, so
 * the receiver can measure stalls to the millisecond; iperf3 resolves only tenths of a second.
 */
final class TcpStallProbeMain {
    static final int PORT = 9_998;

    private static final int CHUNK_BYTES = 1_000;
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private long lastArrivalNanos = System.nanoTime();
    private long maxStallNanos;

    private TcpStallProbeMain() {}

    /**
     * Runs one end of the TCP connection. With the receiver's address as an argument, it is the sender. Without
     * arguments, it is the receiver.
     */
    public static void main(String[] arguments) throws IOException {
        if (arguments.length > 0) {
            send(arguments[0]);
        } else {
            new TcpStallProbeMain().receive();
        }
    }

    private static void send(String address) throws IOException {
        try (Socket socket = new Socket(address, PORT)) {
            socket.setTcpNoDelay(true);
            OutputStream out = socket.getOutputStream();
            byte[] chunk = new byte[CHUNK_BYTES];
            for (long nextSendNanos = System.nanoTime(); true; nextSendNanos += INTERVAL_NANOS) {
                LockSupport.parkNanos(nextSendNanos - System.nanoTime());
                out.write(chunk);
            }
        }
    }

    /**
     * Runs the receiving end of the TCP stall probe. For each line on standard input, prints the longest stall since
     * the previous line, in milliseconds.
     */
    private void receive() throws IOException {
        try (ServerSocket server = new ServerSocket(PORT)) {
            System.out.println("ready");
            Socket socket = server.accept();
            Thread reader = new Thread(() -> read(socket), "read");
            reader.setDaemon(true);
            reader.start();
            BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            while (in.readLine() != null) {
                System.out.println(getAndResetMaxStall() / 1e6);
            }
        }
        Runtime.getRuntime().halt(0);
    }

    private synchronized long getAndResetMaxStall() {
        long stallNanos = Math.max(maxStallNanos, System.nanoTime() - lastArrivalNanos);
        maxStallNanos = 0;
        return stallNanos;
    }

    private synchronized void recordArrival() {
        long now = System.nanoTime();
        maxStallNanos = Math.max(maxStallNanos, now - lastArrivalNanos);
        lastArrivalNanos = now;
    }

    private void read(Socket socket) {
        byte[] buffer = new byte[1 << 16];
        try (InputStream in = socket.getInputStream()) {
            while (in.read(buffer) >= 0) {
                recordArrival();
            }
        } catch (IOException e) {
            System.err.println("TCP connection failed: " + e.getMessage());
        }
    }
}
