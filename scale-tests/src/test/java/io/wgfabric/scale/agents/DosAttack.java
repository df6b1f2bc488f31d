package io.wgfabric.scale.agents;

import static io.wgfabric.scale.agents.DosAttackerMain.NO_FILE;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A denial-of-service attack that runs {@link DosAttackerMain} in a child process until closed. The process has the
 * lowest CPU priority, because real attackers use their own machines and take no CPU time from managers or legitimate
 * agents.
 */
final class DosAttack implements AutoCloseable {
    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

    /** The memory limit of a manager in deploy/kubernetes/managers.yaml. */
    static final double MANAGER_MEMORY_LIMIT_MIB = 640;

    /** The attackers to run. The first source address is shared with the legitimate agents. */
    record AttackConfig(int anonymousClients, int sourceAddresses, boolean maliciousPeer, boolean maliciousOperator) {}

    /** The attackers' connection and request counts. {@code requests} counts the malicious peer and operator. */
    record AttackStats(long openConnections, long connects, long connectFailures, long requests) {
        static AttackStats parse(String line) {
            long[] counts =
                    Stream.of(line.split(" ", -1)).mapToLong(Long::parseLong).toArray();
            return new AttackStats(counts[0], counts[1], counts[2], counts[3]);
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

    /** Returns the JVM options of a manager container, with a maximum heap size such as {@code 256m}. */
    static List<String> managerJvmOptions(String heapSize) {
        return List.of(
                "-XX:+UseSerialGC",
                "-Xmx" + heapSize,
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:ArchiveRelocationMode=0");
    }

    /** Starts the attacker process and waits until it first prints its statistics. */
    static DosAttack start(Path directory, ClusterDriver managers, AttackConfig config) throws IOException {
        Files.createDirectories(directory);
        Path tokenFile = directory.resolve("mallory.token");
        if (config.maliciousPeer()) {
            Files.writeString(tokenFile, managers.createToken(NodeRole.PEER, 1).text());
        }
        Path operatorFile = directory.resolve("eve.json");
        if (config.maliciousOperator()) {
            String name = "eve-" + directory.getFileName();
            managers.manager().runCli("operator", "create", name, "--role", "operator", "--out", operatorFile);
        }
        List<String> arguments = ExternalCommandRunner.args(
                config.anonymousClients(),
                config.sourceAddresses(),
                config.maliciousPeer() ? tokenFile : NO_FILE,
                config.maliciousOperator() ? operatorFile : NO_FILE,
                managers.apiAddresses());
        List<String> command = new ArrayList<>(List.of("nice", "-n", "19"));
        command.addAll(JavaCommandLineBuilder.forMainClass(List.of("-Xmx2g"), DosAttackerMain.class, arguments));
        Path output = directory.resolve("strikes.txt");
        // The attacker process exits when its standard input is closed.
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        DosAttack attack = new DosAttack(builder.redirectOutput(output.toFile()).start(), output);
        Await.until(
                "the attacker process to start",
                START_TIMEOUT,
                () -> !attack.samples().isEmpty());
        return attack;
    }

    boolean isAlive() {
        return process.isAlive();
    }

    /** Returns the attack statistics reported so far, one entry per second. */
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
