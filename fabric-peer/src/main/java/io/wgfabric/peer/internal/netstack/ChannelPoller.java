package io.wgfabric.peer.internal.netstack;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;

/**
 * Wakes the threads that wait for {@link HelperChannel}s. A blocking Unix socket has no timeouts, and a selector per
 * socket would multiply the file descriptors. Thread-safe.
 */
final class ChannelPoller {
    private static final Logger LOGGER = System.getLogger(ChannelPoller.class.getName());

    private final Selector selector = Selector.open();

    ChannelPoller() throws IOException {
        Thread.ofPlatform().daemon().name("fabric-netstack-poller").start(this::run);
    }

    HelperChannel connect(Path socket) throws IOException {
        SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket));
        try {
            return register(channel);
        } catch (IOException | ClosedSelectorException e) {
            channel.close();
            throw new IOException("the connection was closed", e);
        }
    }

    private synchronized HelperChannel register(SocketChannel channel) throws IOException {
        SelectionKey key = channel.configureBlocking(false).register(selector, 0);
        var registered = new HelperChannel(channel, key);
        key.attach(registered);
        return registered;
    }

    private void run() {
        try {
            while (selector.isOpen()) {
                selector.select(key -> ((HelperChannel) key.attachment()).onReady());
            }
        } catch (IOException | ClosedSelectorException e) {
            close();
        }
    }

    synchronized void closeChannels() {
        if (selector.isOpen()) {
            selector.keys().forEach(key -> ((HelperChannel) key.attachment()).close());
        }
    }

    synchronized void close() {
        closeChannels();
        try {
            selector.close();
        } catch (IOException e) {
            LOGGER.log(Level.DEBUG, "Failed to close the selector", e);
        }
    }
}
