package io.wgfabric.lab;

import io.wgfabric.simulation.TestClusterException;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/** Forwards the connections of a TCP or Unix socket to another socket, byte for byte. */
final class SocketRelay {
    private static final Logger LOGGER = System.getLogger(SocketRelay.class.getName());
    private static final int MAX_CONNECTIONS = 64;
    private static final int BUFFER_BYTES = 16 << 10;

    private SocketRelay() {}

    /** Forwards in the background until the listener is closed. {@code target} is called for each connection. */
    static void start(ServerSocketChannel listener, Supplier<SocketAddress> target) {
        Semaphore slots = new Semaphore(MAX_CONNECTIONS);
        startThread(() -> {
            try {
                while (listener.isOpen()) {
                    slots.acquireUninterruptibly();
                    SocketChannel client = listener.accept();
                    startThread(() -> {
                        forward(client, target);
                        slots.release();
                    });
                }
            } catch (IOException e) {
                LOGGER.log(Level.DEBUG, "The relay stopped accepting connections", e);
            }
        });
    }

    private static void forward(SocketChannel client, Supplier<SocketAddress> target) {
        try (client;
                SocketChannel server = SocketChannel.open(target.get())) {
            startThread(() -> copy(client, server));
            copy(server, client);
        } catch (IOException | TestClusterException e) {
            LOGGER.log(Level.DEBUG, "Cannot forward a connection", e);
        }
    }

    /** Copies one direction. Its end closes the receiver, which ends the other direction. */
    private static void copy(SocketChannel from, SocketChannel to) {
        ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
        try (to) {
            while (from.read(buffer.clear()) >= 0) {
                buffer.flip();
                while (buffer.hasRemaining()) {
                    to.write(buffer);
                }
            }
        } catch (IOException e) {
            LOGGER.log(Level.DEBUG, "A forwarded connection was closed", e);
        }
    }

    private static void startThread(Runnable task) {
        Thread.ofPlatform().daemon().name("lab-relay").start(task);
    }
}
