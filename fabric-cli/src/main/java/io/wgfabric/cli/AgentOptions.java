package io.wgfabric.cli;

import io.wgfabric.agent.internal.Agent;
import io.wgfabric.agent.internal.local.AgentApi;
import io.wgfabric.agent.internal.membership.ClusterLeaveClient;
import io.wgfabric.protocol.internal.local.LocalApiMethod;
import io.wgfabric.protocol.internal.local.LocalApiServer;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.DirectoryLock;
import io.wgfabric.protocol.internal.storage.FileErrors;
import io.wgfabric.protocol.internal.storage.NodeDataFileName;
import java.io.Closeable;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Command-line options for the agent on a peer. The agent runs after the node has joined. */
final class AgentOptions {
    private static final Logger LOGGER = System.getLogger(AgentOptions.class.getName());
    private static final long MAX_START_SECONDS = 30;

    @Option(
            names = "--metrics-file",
            paramLabel = "FILE",
            defaultValue = "${env:FABRIC_METRICS_FILE}",
            description = "Write this node's metrics to FILE for the Prometheus node_exporter textfile collector,"
                    + " which reads *.prom files (env FABRIC_METRICS_FILE). Default: disabled.")
    private @Nullable Path metricsFile;

    /**
     * Starts the agent and calls {@link #supervise}. The given managers are tried first.
     *
     * @param message printed once local commands can reach the agent, so that a script can wait for it
     */
    boolean runAgent(
            LocalNodeStore store,
            List<String> managers,
            String message,
            boolean leaveOnStop,
            @Nullable Predicate<Agent> rejoins,
            PrintWriter out)
            throws IOException, InterruptedException {
        DirectoryLock lock = lock(store);
        var started = new CountDownLatch(1);
        if (leaveOnStop) {
            // Otherwise a signal during the start would leave an ephemeral node registered, with its tunnel up.
            Runtime.getRuntime().addShutdownHook(new Thread(() -> awaitStart(started), "fabric-await-start"));
        }
        try (lock) {
            Agent agent = Agent.start(store, managers);
            var localApi = new LocalApiServer(store.apiSocket());
            localApi.start();
            AgentApi.register(localApi, agent, store);
            Closeable shutdown = () -> {
                localApi.close();
                agent.close();
                if (leaveOnStop && store.hasJoined()) {
                    leave(store);
                }
            };
            Runnable onReady = () -> {
                started.countDown();
                out.println(message);
                out.flush();
            };
            return supervise(store, agent, localApi, shutdown, onReady, rejoins, out);
        } finally {
            started.countDown();
        }
    }

    /**
     * Keeps a second agent from starting, because each would keep undoing the other's changes to the host. Returns null if
     * the lock file cannot be written, so that a failed disk does not keep the tunnel down.
     */
    private static @Nullable DirectoryLock lock(LocalNodeStore store) throws IOException {
        Optional<DirectoryLock> lock;
        try {
            lock = DirectoryLock.tryAcquire(store.directory(), NodeDataFileName.AGENT_LOCK);
        } catch (IOException e) {
            LOGGER.log(Level.WARNING, "Cannot check whether another agent runs this node: {0}", FileErrors.describe(e));
            return null;
        }
        return lock.orElseThrow(() -> new IOException("an agent is already running in " + store.directory()
                + "; stop it first, e.g. with 'systemctl stop fabric-agent'"));
    }

    private static void awaitStart(CountDownLatch started) {
        try {
            var unused = started.await(MAX_START_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Waits until the process is stopped or the node is removed. Returns whether the caller is to join again.
     *
     * @param shutdown runs when the process exits, or before it joins again
     */
    boolean supervise(
            LocalNodeStore store,
            Agent agent,
            LocalApiServer localApi,
            Closeable shutdown,
            Runnable onReady,
            @Nullable Predicate<Agent> rejoins,
            PrintWriter out)
            throws IOException, InterruptedException {
        if (metricsFile != null) {
            agent.exportMetrics(metricsFile);
        }
        localApi.register(
                LocalApiMethod.RUN_COMMAND,
                new ForwardedCommandHandler(
                        command -> command instanceof PeerCommand.StatusCommand status && status.bindTo(store)));
        Runnable stop = () -> {
            try {
                shutdown.close();
            } catch (IOException e) {
                LOGGER.log(Level.WARNING, "Failed to stop the node cleanly: {0}", e.getMessage());
            }
            // A requested shutdown is not a failure, so override the JVM's signal exit status.
            Runtime.getRuntime().halt(0);
        };
        var hook = new Thread(stop, "fabric-stop");
        try {
            Runtime.getRuntime().addShutdownHook(hook);
        } catch (IllegalStateException alreadyStopping) {
            stop.run();
        }
        onReady.run();
        if (rejoins != null) {
            agent.setReplaceable();
        }
        boolean isRemoved = agent.awaitRemoval().isPresent();
        boolean joinsAgain = rejoins != null && rejoins.test(agent);
        if (joinsAgain) {
            Runtime.getRuntime().removeShutdownHook(hook);
            shutdown.close();
            out.println("Joining again.");
        } else if (isRemoved) {
            // The agent has logged the reason.
            out.println(
                    "This node is no longer a member, and its tunnel is down. To join again, run 'fabric peer join' with --token, --login or --id-token-file.");
        }
        out.flush();
        return joinsAgain;
    }

    private static void leave(LocalNodeStore store) {
        try {
            ClusterLeaveClient.leave(store);
        } catch (IOException | RuntimeException e) {
            LOGGER.log(Level.WARNING, "Failed to deregister this ephemeral node: {0}", e.getMessage());
        }
    }
}
