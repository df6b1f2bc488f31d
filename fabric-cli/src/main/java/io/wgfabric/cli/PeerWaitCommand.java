package io.wgfabric.cli;

import io.wgfabric.cli.output.TimeFormat;
import io.wgfabric.cli.support.LocalNodeOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code fabric peer wait}. */
@Command(
        name = "wait",
        description =
                "Wait until this node's agent has brought up its addresses and tunnels. Does not contact a manager.",
        footer = {"  fabric peer wait && systemctl start nginx", "  fabric peer wait --timeout 10m"})
final class PeerWaitCommand implements Callable<Integer> {
    @Mixin
    private LocalNodeOptions nodeOptions = new LocalNodeOptions();

    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            converter = TimeFormat.DurationConverter.class,
            description = "How long to wait before failing, e.g. 30s. Default: 2m.")
    private Duration timeout = Duration.ofMinutes(2);

    @Override
    public Integer call() throws IOException, InterruptedException {
        Optional<String> problem = NodeReadiness.await(() -> NodeReadiness.problem(nodeOptions.agentStore()), timeout);
        if (problem.isPresent()) {
            throw new IOException("this node is not ready after " + timeout.toSeconds() + " s: " + problem.get());
        }
        return 0;
    }
}
