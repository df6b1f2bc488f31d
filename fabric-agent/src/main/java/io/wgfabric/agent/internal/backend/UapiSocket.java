package io.wgfabric.agent.internal.backend;

import io.wgfabric.protocol.internal.crypto.SecretBuffer;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * A client for the configuration socket of userspace WireGuard. The protocol is UAPI over a Unix socket
 * (wireguard.com/xplatform). Each request uses its own connection and timeout. Requests and responses may contain
 * private keys, which the caller must zero.
 */
final class UapiSocket {
    private static final int MAX_RESPONSE_BYTES = 64 << 20;
    private static final byte[] END = "\n\n".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] GET = "get=1\n\n".getBytes(StandardCharsets.US_ASCII);

    private final Path path;
    private final Duration timeout;

    UapiSocket(Path path, Duration timeout) {
        this.path = path;
        this.timeout = timeout;
    }

    boolean isListening() {
        try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            return channel.connect(UnixDomainSocketAddress.of(path));
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns the interface's configuration and counters in UAPI text format. */
    byte[] get() {
        return request(GET);
    }

    /** Sends a UAPI request, which must end with an empty line, and returns the response. */
    byte[] request(byte[] request) {
        long deadline = System.nanoTime() + timeout.toNanos();
        SecretBuffer response = new SecretBuffer(MAX_RESPONSE_BYTES);
        try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);
                Selector selector = Selector.open()) {
            channel.configureBlocking(false);
            channel.connect(UnixDomainSocketAddress.of(path));
            SelectionKey key = channel.register(selector, SelectionKey.OP_WRITE);
            while (!channel.finishConnect()) {
                await(selector, deadline);
            }
            ByteBuffer out = ByteBuffer.wrap(request);
            channel.write(out);
            while (out.hasRemaining()) {
                await(selector, deadline);
                channel.write(out);
            }
            key.interestOps(SelectionKey.OP_READ);
            receive(channel, selector, deadline, response);
            if (response.hasOverflowed()) {
                throw new NetworkConfigException(
                        "response from the WireGuard control socket " + path + " exceeds the size limit");
            }
            return response.drainOrThrow();
        } catch (IOException e) {
            throw new NetworkConfigException("request to " + path + " failed: " + e.getMessage(), e);
        } finally {
            response.wipe();
        }
    }

    private void receive(SocketChannel channel, Selector selector, long deadline, SecretBuffer response)
            throws IOException {
        ByteBuffer in = ByteBuffer.allocate(8 << 10);
        while (!response.endsWith(END) && !response.hasOverflowed()) {
            await(selector, deadline);
            if (channel.read(in) < 0) {
                return;
            }
            response.append(in.array(), in.position());
            Arrays.fill(in.array(), 0, in.position(), (byte) 0);
            in.clear();
        }
    }

    private void await(Selector selector, long deadline) throws IOException {
        long remainingMillis = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
        if (remainingMillis <= 0) {
            throw new NetworkConfigException("no response from " + path + " in " + timeout.toMillis()
                    + " ms: the WireGuard process is overloaded or unresponsive");
        }
        selector.select(remainingMillis);
        selector.selectedKeys().clear();
    }
}
