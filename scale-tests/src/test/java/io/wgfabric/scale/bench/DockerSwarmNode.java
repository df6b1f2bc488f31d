package io.wgfabric.scale.bench;

import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A dedicated Docker engine that acts as a swarm node. It runs on a test host and has no containers. */
final class DockerSwarmNode implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static final int SWARM_PORT = 2377;

    private final NamespaceTestHost host;
    private final Path socket;
    private final Process process;

    private DockerSwarmNode(NamespaceTestHost host, Path socket, Process process) {
        this.host = host;
        this.socket = socket;
        this.process = process;
    }

    static boolean isAvailable() {
        return Stream.of("dockerd", "containerd", "docker").allMatch(ExternalCommandRunner::isInstalled);
    }

    /**
     * Starts a Docker engine. It runs in this process's mount namespace, because test hosts lack the cgroup mounts that
     * Docker needs.
     *
     * @param directory a directory with a short path, since socket paths are limited to 107 bytes (unix(7))
     */
    static DockerSwarmNode start(NamespaceTestHost host, Path directory, Path log) throws IOException {
        Path socket = directory.resolve("docker.sock");
        List<String> command = List.of(
                "nsenter",
                "--mount=/proc/" + ProcessHandle.current().pid() + "/ns/mnt",
                "dockerd",
                "--data-root=" + directory.resolve("data"),
                "--exec-root=" + directory.resolve("exec"),
                "--pidfile=" + directory.resolve("pid"),
                "--host=unix://" + socket,
                "--bridge=none",
                "--iptables=false");
        DockerSwarmNode engine = new DockerSwarmNode(host, socket, host.spawn(Map.of(), log, command));
        Await.until(
                "the Docker engine on " + host + " to start",
                TIMEOUT,
                () -> engine.run("info").ok());
        return engine;
    }

    private ExternalCommandRunner.Result run(String... arguments) {
        List<String> command = new ArrayList<>(List.of("docker", "--host=unix://" + socket));
        command.addAll(List.of(arguments));
        return ExternalCommandRunner.run(command.toArray(String[]::new));
    }

    private String runChecked(String... arguments) {
        ExternalCommandRunner.Result result = run(arguments);
        if (!result.ok()) {
            throw new TestClusterException(
                    "docker " + arguments[0] + " " + arguments[1] + " failed: " + result.reason());
        }
        return result.out().strip();
    }

    /** Initializes a swarm and returns the worker join token. */
    String initSwarm() {
        runChecked("swarm", "init", "--advertise-addr=" + host.address());
        return runChecked("swarm", "join-token", "--quiet", "worker");
    }

    /** Joins a swarm and waits until its manager reports this node as ready. */
    void join(DockerSwarmNode manager, String token) {
        String managerAddress = manager.host.address() + ":" + SWARM_PORT;
        runChecked("swarm", "join", "--token=" + token, "--advertise-addr=" + host.address(), managerAddress);
        String id = runChecked("info", "--format={{.Swarm.NodeID}}");
        Await.until("swarm node " + host + " to become ready", TIMEOUT, () -> {
            String state = manager.run("node", "inspect", "--format={{.Status.State}}", id)
                    .out();
            return state.strip().equals("ready");
        });
    }

    void leave() {
        runChecked("swarm", "leave", "--force");
    }

    /** Stops the engine gracefully, so that its containerd exits too. */
    @Override
    public void close() {
        process.destroy();
        try {
            if (!process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                process.destroyForcibly();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
