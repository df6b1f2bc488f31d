package io.wgfabric.scale.bench;

import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.machine.Shell;
import io.wgfabric.simulation.netns.NamespaceHost;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** A Docker engine of its own on a machine of the lab, without containers, as a node of a swarm. */
final class SwarmEngine implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    /** The default port of a swarm. */
    private static final int PORT = 2377;

    private final NamespaceHost host;
    private final Path socket;
    private final Process process;

    private SwarmEngine(NamespaceHost host, Path socket, Process process) {
        this.host = host;
        this.socket = socket;
        this.process = process;
    }

    static boolean isPossible() {
        return Shell.isInstalled("dockerd") && Shell.isInstalled("containerd") && Shell.isInstalled("docker");
    }

    /**
     * Starts an engine with the file systems of this process: a machine of the lab has no cgroups, without which no
     * engine starts.
     *
     * @param folder a folder with a short path, since a socket's path has at most 107 bytes (unix(7))
     */
    static SwarmEngine start(NamespaceHost host, Path folder, Path log) throws IOException {
        Path socket = folder.resolve("docker.sock");
        Process process = host.spawn(
                Map.of(),
                log,
                List.of(
                        "nsenter",
                        "--mount=/proc/" + ProcessHandle.current().pid() + "/ns/mnt",
                        "dockerd",
                        "--data-root=" + folder.resolve("data"),
                        "--exec-root=" + folder.resolve("exec"),
                        "--pidfile=" + folder.resolve("pid"),
                        "--host=unix://" + socket,
                        "--bridge=none",
                        "--iptables=false"));
        SwarmEngine engine = new SwarmEngine(host, socket, process);
        Await.until(
                "a Docker engine on " + host, LIMIT, () -> engine.run("info").ok());
        return engine;
    }

    private Shell.Result run(String... arguments) {
        List<String> command = new ArrayList<>(List.of("docker", "--host=unix://" + socket));
        command.addAll(List.of(arguments));
        return Shell.run(command.toArray(String[]::new));
    }

    private String require(String... arguments) {
        Shell.Result result = run(arguments);
        if (!result.ok()) {
            throw new LabException("docker " + arguments[0] + " " + arguments[1] + " failed: " + result.reason());
        }
        return result.out().strip();
    }

    /** Founds a swarm, and returns the token of workers. */
    String found() {
        require("swarm", "init", "--advertise-addr=" + host.address());
        return require("swarm", "join-token", "--quiet", "worker");
    }

    /** Joins a swarm, and returns once the manager calls this node ready. */
    void join(SwarmEngine manager, String token) {
        require(
                "swarm",
                "join",
                "--token=" + token,
                "--advertise-addr=" + host.address(),
                manager.host.address() + ":" + PORT);
        String id = require("info", "--format={{.Swarm.NodeID}}");
        Await.until(
                host + " is ready",
                LIMIT,
                () -> manager.run("node", "inspect", "--format={{.Status.State}}", id)
                        .out()
                        .strip()
                        .equals("ready"));
    }

    void leave() {
        require("swarm", "leave", "--force");
    }

    /** Ends the engine as its service does: its containerd ends with it. */
    @Override
    public void close() {
        process.destroy();
        try {
            if (!process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS)) {
                process.destroyForcibly();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
