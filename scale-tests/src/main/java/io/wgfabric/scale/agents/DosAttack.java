package io.wgfabric.scale.agents;

import io.wgfabric.api.common.Role;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.JvmCommands;
import io.wgfabric.simulation.machine.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A denial-of-service attack that runs {@link DosAttackerMain} in a child process until closed. The process has the lowest
 * CPU priority, because real attackers use their own machines and take no CPU time from managers or legitimate agents.
 */
final class DosAttack implements AutoCloseable {
    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);
    private static final String NO_FILE = "-";

    /** The memory limit of a manager in deploy/kubernetes/managers.yaml. */
    static final double MANAGER_MEMORY_LIMIT_MIB = 640;

    /**
     * Selects the attackers to run.
     *
     * @param anonymousClients the number of clients that connect without credentials
     * @param sourceAddresses the number of source addresses of those clients; the first is shared with the legitimate
     *     agents
     * @param maliciousPeer whether a malicious peer attacks too
     * @param maliciousOperator whether a malicious non-admin operator attacks too
     */
    record AttackConfig(int anonymousClients, int sourceAddresses, boolean maliciousPeer, boolean maliciousOperator) {}

    /**
     * The attackers' counters at one point in time.
     *
     * @param openConnections anonymous connections that are currently open
     * @param connects successful anonymous connection attempts
     * @param connectFailures failed anonymous connection attempts
     * @param requests requests sent by the malicious peer and operator
     */
    record AttackStats(long openConnections, long connects, long connectFailures, long requests) {
        static AttackStats parse(String line) {
            String[] counts = line.split(" ", -1);
            return new AttackStats(
                    Long.parseLong(counts[0]),
                    Long.parseLong(counts[1]),
                    Long.parseLong(counts[2]),
                    Long.parseLong(counts[3]));
        }

        long connectAttempts() {
            return connects + connectFailures;
        }

        @Override
        public String toString() {
            return openConnections + " " + connects + " " + connectFailures + " " + requests;
        }
    }

    private final Process process;
    private final Path output;

    private DosAttack(Process process, Path output) {
        this.process = process;
        this.output = output;
    }

    /**
     * Returns the JVM options that the container images use for a manager.
     *
     * @param heapSize the maximum heap size, such as {@code 256m}
     */
    static List<String> managerJvmOptions(String heapSize) {
        return List.of(
                "-XX:+UseSerialGC",
                "-Xmx" + heapSize,
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:ArchiveRelocationMode=0");
    }

    /**
     * Starts the attacker process and waits for its first sample.
     *
     * @param directory the directory for the attackers' credentials and output
     */
    static DosAttack start(Path directory, FabricCluster managers, AttackConfig config) throws IOException {
        Files.createDirectories(directory);
        Path tokenFile = directory.resolve("mallory.token");
        if (config.maliciousPeer()) {
            Files.writeString(tokenFile, managers.createToken(Role.PEER, 1).text());
        }
        Path operatorFile = directory.resolve("eve.json");
        if (config.maliciousOperator()) {
            managers.manager()
                    .runCli(
                            "operator",
                            "create",
                            "eve-" + directory.getFileName(),
                            "--role",
                            "operator",
                            "--out",
                            operatorFile);
        }
        List<String> arguments = new ArrayList<>(List.of(
                Integer.toString(config.anonymousClients()),
                Integer.toString(config.sourceAddresses()),
                config.maliciousPeer() ? tokenFile.toString() : NO_FILE,
                config.maliciousOperator() ? operatorFile.toString() : NO_FILE));
        arguments.addAll(managers.apiAddresses());
        List<String> command = new ArrayList<>(List.of("nice", "-n", "19"));
        command.addAll(JvmCommands.forMainClass(List.of("-Xmx2g"), DosAttackerMain.class, arguments));
        Path output = directory.resolve("strikes.txt");
        // The attacker process exits when its standard input is closed.
        DosAttack attack = new DosAttack(
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start(),
                output);
        Await.until(
                "the attacker process to start",
                START_TIMEOUT,
                () -> attack.samples().size() > 0);
        return attack;
    }

    boolean isAlive() {
        return process.isAlive();
    }

    /** Returns the samples reported so far, one per second. */
    List<AttackStats> samples() {
        try (Stream<String> lines = Files.lines(output)) {
            return lines.map(AttackStats::parse).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    long maxOpenConnections() {
        return samples().stream().mapToLong(AttackStats::openConnections).max().orElse(0);
    }

    AttackStats latestStats() {
        List<AttackStats> samples = samples();
        return samples.get(samples.size() - 1);
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}
