package io.wgfabric.manager.server;

import static org.awaitility.Awaitility.await;

import io.wgfabric.javalin.cli.Start;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * A manager as a process of its own, without a tunnel, which can be ended like by {@code kill -9}. It has a loopback
 * address of its own (Linux answers at all of 127.0.0.0/8), so that ports which a manager has by default are free.
 */
final class ManagerProcess implements AutoCloseable {
    /** The longest start: a JVM needs long on a machine with two busy cores. */
    private static final Duration START_LIMIT = Duration.ofMinutes(3);

    private final Path root;
    private final String heap;
    private final Settings settings;
    private final String host;
    private @Nullable Process process;
    private int starts;

    ManagerProcess(Path root, String name) {
        this(root, name, "128m");
    }

    /** @param heap the largest heap, as {@code -Xmx} takes it */
    ManagerProcess(Path root, String name, String heap) {
        this.root = root;
        this.heap = heap;
        settings = TestCluster.settings(name);
        ThreadLocalRandom random = ThreadLocalRandom.current();
        host = "127." + random.nextInt(1, 255) + "." + random.nextInt(255) + "." + random.nextInt(1, 255);
    }

    String name() {
        return settings.name();
    }

    String host() {
        return host;
    }

    String api() {
        return host + ":" + settings.port();
    }

    Path data() {
        return root.resolve(name());
    }

    private Path log() {
        return root.resolve(name() + "-" + starts + ".log");
    }

    void init(Map<String, String> environment) throws IOException {
        start(environment, "operator.json", "init");
    }

    /** Joins a cluster. The token is in the environment, since the list of processes does not show that. */
    void join(String token, Map<String, String> environment) throws IOException {
        Map<String, String> more = new HashMap<>(environment);
        more.put("FABRIC_TOKEN", token);
        start(more, "has joined cluster", "join");
    }

    void run() throws IOException {
        run(Map.of(), "serves again");
    }

    /** Starts it again, and returns once it has printed the awaited text. */
    void run(Map<String, String> environment, String awaited, String... options) throws IOException {
        start(environment, awaited, "run", options);
    }

    /** Waits until it has printed this text. */
    void awaitPrinted(String text) {
        await().atMost(START_LIMIT)
                .pollInterval(Duration.ofMillis(50))
                .until(() -> Files.readString(log()).contains(text));
    }

    /** Starts the process, and returns once it has printed that it is ready. */
    private void start(Map<String, String> environment, String ready, String verb, String... options)
            throws IOException {
        starts++;
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Xmx" + heap,
                "-XX:+ExitOnOutOfMemoryError",
                "-Djava.net.preferIPv4Stack=true",
                "-cp",
                System.getProperty("java.class.path"),
                Start.class.getName(),
                "server",
                verb,
                "--data",
                data().toString()));
        if (!verb.equals("run")) {
            command.addAll(List.of(
                    "--no-tunnel",
                    "--name=" + settings.name(),
                    "--bind=" + host,
                    "--advertise=" + api(),
                    "--port=" + settings.port(),
                    "--replication-port=" + settings.replicationPort(),
                    "--wireguard-port=" + settings.wireguardPort(),
                    "--spare-port=" + settings.sparePort()));
        }
        command.addAll(List.of(options));
        File log = log().toFile();
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log);
        builder.environment().putAll(environment);
        Process started = builder.start();
        process = started;
        await().atMost(START_LIMIT)
                .pollInterval(Duration.ofMillis(50))
                .until(() -> !started.isAlive() || Files.readString(log()).contains(ready));
        if (!started.isAlive()) {
            throw new IOException(name() + " has ended: " + Files.readString(log()));
        }
    }

    /** Returns the command line as the list of processes shows it to everyone. */
    String commandLine() throws IOException {
        return shown("cmdline");
    }

    /** Returns the environment, which only its own user may read. */
    String environment() throws IOException {
        return shown("environ");
    }

    private String shown(String what) throws IOException {
        Process running = process;
        return running == null
                ? ""
                : Files.readString(Path.of("/proc", Long.toString(running.pid()), what))
                        .replace('\0', ' ');
    }

    /** Returns all that it has printed. */
    String printed() throws IOException {
        StringBuilder all = new StringBuilder();
        for (int i = 1; i <= starts; i++) {
            all.append(Files.readString(root.resolve(name() + "-" + i + ".log")));
        }
        return all.toString();
    }

    /** Sends it a signal, such as {@code STOP}. */
    void signal(String name) throws IOException, InterruptedException {
        new ProcessBuilder(
                        "sh",
                        "-c",
                        "kill -" + name + " " + Objects.requireNonNull(process).pid())
                .start()
                .waitFor();
    }

    /** Ends the process like {@code kill -9}. */
    void kill() {
        Process running = process;
        if (running != null && running.isAlive()) {
            running.destroyForcibly().onExit().join();
        }
    }

    @Override
    public void close() {
        Process running = process;
        if (running != null) {
            running.destroyForcibly();
        }
    }
}
