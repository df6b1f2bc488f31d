package io.wgfabric.scale.probe;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Runs the probes of a test host, one per connection to a Unix socket. A connection's first line is the probe's class.
 * Each further line is a command, and gets one line in response.
 */
public final class ProbeServer {
    private ProbeServer() {}

    /** Serves probes on the kernel's network stack. The argument is the host's disk. */
    public static void main(String[] arguments) throws IOException {
        serve(Path.of(arguments[0]), new ProbeSockets() {}, () -> {});
    }

    /** Serves probes until the process ends. */
    public static void serve(Path disk, ProbeSockets sockets, Runnable onReady) throws IOException {
        Files.deleteIfExists(address(disk).getPath());
        try (var listener =
                ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(address(disk))) {
            onReady.run();
            while (true) {
                SocketChannel client = listener.accept();
                new Thread(() -> runProbe(client, sockets)).start();
            }
        }
    }

    static UnixDomainSocketAddress address(Path disk) {
        return UnixDomainSocketAddress.of(disk.resolve("probes"));
    }

    private static void runProbe(SocketChannel client, ProbeSockets sockets) {
        var out = new PrintStream(Channels.newOutputStream(client), true, StandardCharsets.UTF_8);
        try (var in = new BufferedReader(Channels.newReader(client, StandardCharsets.UTF_8));
                Probe probe = Class.forName(in.readLine())
                        .asSubclass(Probe.class)
                        .getConstructor(ProbeSockets.class)
                        .newInstance(sockets)) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                out.println(probe.execute(line.split(" ", -1)));
            }
        } catch (IOException | ReflectiveOperationException e) {
            throw new IllegalStateException("a probe has failed", e);
        }
    }
}
