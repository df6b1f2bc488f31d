package io.wgfabric.webui;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.wgfabric.peer.FabricPeer;
import io.wgfabric.peer.RemoteNode;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/** Sends consecutive numbers to an echo server over one TCP connection and as datagrams, until one does not return. */
final class EchoTraffic implements Closeable {
    private static final int TIMEOUT_MILLIS = 20_000;
    private static final int INTERVAL_MILLIS = 10;
    private static final Duration SILENCE = Duration.ofSeconds(3);

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final AtomicInteger echoed = new AtomicInteger();
    private final Socket stream;
    private final DatagramSocket datagrams;
    private final Future<?> sender;
    private volatile Instant lastEcho = Instant.now();

    /** Takes over both sockets. The datagrams go to the address and port of the connection. */
    EchoTraffic(Socket stream, DatagramSocket datagrams) throws IOException {
        this.stream = stream;
        this.datagrams = datagrams;
        stream.setSoTimeout(TIMEOUT_MILLIS);
        datagrams.setSoTimeout(TIMEOUT_MILLIS);
        exchange();
        sender = timer.scheduleWithFixedDelay(this::exchange, 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void exchange() {
        byte[] number = ByteBuffer.allocate(Integer.BYTES).putInt(echoed.get()).array();
        var reply = new DatagramPacket(new byte[number.length], number.length);
        try {
            stream.getOutputStream().write(number);
            datagrams.send(new DatagramPacket(number, number.length, stream.getRemoteSocketAddress()));
            assertArrayEquals(number, stream.getInputStream().readNBytes(number.length));
            datagrams.receive(reply);
        } catch (IOException e) {
            throw new UncheckedIOException("number " + echoed + " did not return", e);
        }
        assertArrayEquals(number, reply.getData());
        echoed.incrementAndGet();
        lastEcho = Instant.now();
    }

    /** Asserts that traffic still flows and none was lost. Returns the number of datagrams so far. */
    int assertLossless() throws ExecutionException, InterruptedException {
        int target = echoed.get() + 50;
        await().until(() -> sender.isDone() || echoed.get() >= target);
        if (sender.isDone()) {
            sender.get();
        }
        return echoed.get();
    }

    /** Waits until traffic has stopped, and returns for how long it still flowed. */
    Duration awaitCut() {
        Instant start = Instant.now();
        await().until(() -> lastEcho.plus(SILENCE).isBefore(Instant.now()));
        return Duration.between(start, lastEcho);
    }

    @Override
    public void close() throws IOException {
        timer.shutdownNow();
        datagrams.close();
        stream.close();
    }

    /** Echoes TCP and UDP on a port of a peer, until the peer is closed. */
    static void serve(FabricPeer peer, int port, Consumer<RemoteNode> callers) throws IOException {
        ServerSocket listener = peer.listen(port);
        DatagramSocket socket = peer.datagramSocket(port);
        inBackground(() -> {
            while (true) {
                Socket client = listener.accept();
                peer.caller(client).ifPresent(callers);
                inBackground(() -> {
                    try (client) {
                        return client.getInputStream().transferTo(client.getOutputStream());
                    }
                });
            }
        });
        inBackground(() -> {
            while (true) {
                var packet = new DatagramPacket(new byte[Integer.BYTES], Integer.BYTES);
                socket.receive(packet);
                socket.send(packet);
            }
        });
    }

    private static void inBackground(Callable<?> task) {
        Thread thread = new Thread(new FutureTask<>(task), "echo");
        thread.setDaemon(true);
        thread.start();
    }
}
