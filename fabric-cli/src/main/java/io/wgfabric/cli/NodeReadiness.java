package io.wgfabric.cli;

import io.wgfabric.agent.internal.local.AgentApiClient;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Waits until the node on this host is ready, for {@code fabric peer wait} and for systemd. */
final class NodeReadiness {
    private static final Logger LOGGER = System.getLogger(NodeReadiness.class.getName());

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /**
     * A node that awaits approval or a quorum must neither hold up the boot nor be killed, which systemd does by default
     * after 90 seconds.
     */
    private static final Duration MAX_SYSTEMD_WAIT = Duration.ofSeconds(60);

    private NodeReadiness() {}

    /** Returns why the addresses of the node in a data directory are not usable, or empty if they are. */
    static Optional<String> problem(LocalNodeStore store) {
        return store.hasJoined()
                ? Optional.ofNullable(new AgentApiClient(store).state().trafficProblem())
                : Optional.of("no node has joined in " + store.directory());
    }

    /** Polls until there is no problem. Returns the last one if the time runs out. */
    static Optional<String> await(Supplier<Optional<String>> check, Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        Optional<String> problem = check.get();
        while (problem.isPresent() && System.nanoTime() - deadline < 0) {
            Thread.sleep(POLL_INTERVAL);
            problem = check.get();
        }
        return problem;
    }

    /** In a service of {@code Type=notify}, reports the start as complete once there is no problem. Does not block. */
    static void notifySystemd(Supplier<Optional<String>> check) {
        if (System.getenv("NOTIFY_SOCKET") == null) {
            return;
        }
        Thread.ofPlatform().daemon().name("fabric-readiness").start(() -> {
            try {
                await(check, MAX_SYSTEMD_WAIT)
                        .ifPresent(problem -> LOGGER.log(
                                Level.WARNING,
                                "Letting systemd continue although the node is not ready: {0}",
                                problem));
                // Java has no datagram sockets in the Unix domain, which sd_notify(3) uses.
                ProcessRunner.Result result = new ProcessRunner(List.of()).run("systemd-notify", "--ready");
                if (!result.isSuccess()) {
                    LOGGER.log(Level.WARNING, "Cannot notify systemd: {0}", result.errorMessage());
                }
            } catch (NetworkConfigException e) {
                LOGGER.log(Level.WARNING, "Cannot notify systemd: {0}", e.getMessage());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }
}
