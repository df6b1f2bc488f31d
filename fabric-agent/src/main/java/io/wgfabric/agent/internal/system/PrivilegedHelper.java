package io.wgfabric.agent.internal.system;

import java.io.IOException;
import java.io.OutputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The client of {@code deploy/systemd/helper}, which makes the few changes to the host that require root. That script
 * describes the protocol. Only the systemd units configure a helper. Thread-safe.
 */
public final class PrivilegedHelper {
    private static final String SOCKET = System.getenv().getOrDefault("FABRIC_HELPER_SOCKET", "");
    private static final int MAX_RESPONSE_BYTES = 64 << 10;
    private static final String SUCCESS = "ok\n";

    private PrivilegedHelper() {}

    public static boolean isConfigured() {
        return !SOCKET.isEmpty();
    }

    /** Runs a command through the helper if there is one, and with the runner otherwise. */
    public static ProcessRunner.Result run(ProcessRunner runner, List<String> command, byte[] input) {
        if (!isConfigured()) {
            return runner.run(command, input);
        }
        try {
            request(String.join(" ", command), input);
            return new ProcessRunner.Result(0, new byte[0], "");
        } catch (IOException e) {
            return new ProcessRunner.Result(1, new byte[0], String.valueOf(e.getMessage()));
        }
    }

    /** Sends a request and waits for its result, for at most {@link ProcessRunner#TIMEOUT}. */
    public static void request(String command, byte[] input) throws IOException {
        String response;
        try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            CompletableFuture.delayedExecutor(ProcessRunner.TIMEOUT.toSeconds(), TimeUnit.SECONDS, Runnable::run)
                    .execute(() -> abort(channel));
            channel.connect(UnixDomainSocketAddress.of(SOCKET));
            OutputStream out = Channels.newOutputStream(channel);
            out.write((command + "\n").getBytes(StandardCharsets.US_ASCII));
            out.write(input);
            channel.shutdownOutput();
            response =
                    new String(Channels.newInputStream(channel).readNBytes(MAX_RESPONSE_BYTES), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new IOException("no response at " + SOCKET + " (" + e + "); check fabric-helper.socket", e);
        }
        if (!response.equals(SUCCESS)) {
            throw new IOException("fabric-helper failed: " + response.strip());
        }
    }

    private static void abort(SocketChannel channel) {
        try {
            channel.close();
        } catch (IOException e) {
            // The blocked request reports the failure.
        }
    }
}
