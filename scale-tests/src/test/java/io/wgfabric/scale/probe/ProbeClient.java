package io.wgfabric.scale.probe;

import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.machine.LocalTestHost;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/** Controls one {@link Probe} on a test host. Not thread-safe. */
public final class ProbeClient implements AutoCloseable {
    private final String name;
    private final SocketChannel channel;
    private final BufferedReader in;
    private final PrintStream out;

    /** Starts a probe in the host's {@link ProbeServer}. A host without one gets a server on the kernel's stack. */
    public ProbeClient(LocalTestHost host, Class<? extends Probe> type) {
        name = type.getSimpleName() + " on " + host;
        channel = connect(host).orElseGet(() -> {
            host.spawnPiped(JavaCommandLineBuilder.forMainClass(ProbeServer.class, host.disk()));
            return Await.value("the probe server on " + host, () -> connect(host));
        });
        in = new BufferedReader(Channels.newReader(channel, StandardCharsets.UTF_8));
        out = new PrintStream(Channels.newOutputStream(channel), true, StandardCharsets.UTF_8);
        out.println(type.getName());
    }

    private static Optional<SocketChannel> connect(LocalTestHost host) {
        try {
            return Optional.of(SocketChannel.open(ProbeServer.address(host.disk())));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Executes a command, and returns its result. List arguments are flattened. */
    public String call(Object... words) {
        out.println(String.join(" ", ExternalCommandRunner.args(words)));
        try {
            return Optional.ofNullable(in.readLine()).orElseThrow(() -> new IOException("the probe has ended"));
        } catch (IOException e) {
            throw new TestClusterException(name + " failed to execute " + List.of(words) + "; see the host's logs", e);
        }
    }

    /** Ends the probe, and waits until its ports are free. Idempotent. */
    @Override
    public void close() {
        try (channel) {
            channel.shutdownOutput();
            var unused = in.readLine();
        } catch (IOException e) {
            // The probe has already ended.
        }
    }
}
