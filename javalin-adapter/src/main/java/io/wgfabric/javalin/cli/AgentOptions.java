package io.wgfabric.javalin.cli;

import io.wgfabric.agent.Agent;
import io.wgfabric.agent.LeaveClient;
import io.wgfabric.agent.NodeStore;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of a peer's agent, which runs once the node has joined. */
final class AgentOptions {
    private static final Logger LOGGER = System.getLogger(AgentOptions.class.getName());

    @Option(
            names = "--metrics-file",
            paramLabel = "FILE",
            defaultValue = "${env:FABRIC_METRICS_FILE}",
            description = "Keep this node's metrics there for Prometheus' node_exporter, whose textfile collector reads"
                    + " what ends in .prom (env FABRIC_METRICS_FILE); none if left out.")
    private @Nullable Path metrics;

    void read(PlainLine line) {
        metrics =
                line.take("--metrics-file", "FABRIC_METRICS_FILE").map(Path::of).orElse(null);
    }

    /**
     * Runs the agent until it is told to stop or its node is removed.
     *
     * @param farewell whether a node that is told to stop leaves for good
     * @param managers the managers to ask first; empty for those that the node knows
     */
    int serve(NodeStore store, List<String> managers, boolean farewell, PrintWriter out)
            throws IOException, InterruptedException {
        Agent agent = Agent.start(store, managers);
        if (metrics != null) {
            agent.exportMetrics(metrics);
        }
        Runnable endCommands = CommandServer.start(
                store.directory(), command -> command instanceof PeerCommand.Status status && status.of(store));
        Thread stop = new Thread(
                () -> {
                    endCommands.run();
                    agent.close();
                    if (farewell) {
                        leave(store);
                    }
                    // Being told to stop is no failure, whatever the JVM makes of the signal.
                    Runtime.getRuntime().halt(0);
                },
                "fabric-stop");
        Runtime.getRuntime().addShutdownHook(stop);
        agent.awaitRemoval()
                .ifPresent(why -> out.println("This node is no longer a member: " + why + ". Its interface is down."));
        out.flush();
        return 0;
    }

    /**
     * Tells the managers that this ephemeral node leaves. If none hears it, the node is removed after its grace time.
     */
    private static void leave(NodeStore store) {
        try {
            LeaveClient.leave(store);
        } catch (IOException | RuntimeException e) {
            LOGGER.log(Level.WARNING, "this ephemeral node could not say good-bye: {0}", e.getMessage());
        }
    }
}
