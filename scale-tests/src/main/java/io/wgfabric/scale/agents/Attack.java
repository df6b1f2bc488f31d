package io.wgfabric.scale.agents;

import io.wgfabric.api.Role;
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
 * An attack runs {@link Attackers} until it is closed. They get the processor time that managers and honest agents
 * leave: real attackers have machines of their own, and what they spend there is taken from nobody.
 */
final class Attack implements AutoCloseable {
    private static final Duration BEGUN = Duration.ofMinutes(2);
    private static final String NOBODY = "-";

    /** The memory that deploy/kubernetes/managers.yaml gives a manager. */
    static final double MEMORY_MIB = 640;

    /**
     * The attackers.
     *
     * @param strangers connections that are tried without a credential
     * @param addresses the number of addresses that those come from; the first is that of the honest agents
     * @param peer whether a node attacks too
     * @param operator whether an operator attacks who is no admin
     */
    record Force(int strangers, int addresses, boolean peer, boolean operator) {}

    /**
     * The attackers' actions so far.
     *
     * @param held connections that strangers hold now
     * @param made connections that they have made
     * @param failed connections that they could not make
     * @param asked requests of the peer and the operator
     */
    record Strike(long held, long made, long failed, long asked) {
        static Strike parse(String line) {
            String[] counts = line.split(" ", -1);
            return new Strike(
                    Long.parseLong(counts[0]),
                    Long.parseLong(counts[1]),
                    Long.parseLong(counts[2]),
                    Long.parseLong(counts[3]));
        }

        /** Returns how often strangers have tried to connect. */
        long tried() {
            return made + failed;
        }

        @Override
        public String toString() {
            return held + " " + made + " " + failed + " " + asked;
        }
    }

    private final Process attackers;
    private final Path output;

    private Attack(Process attackers, Path output) {
        this.attackers = attackers;
        this.output = output;
    }

    /**
     * Returns Java's options for a manager in our images.
     *
     * @param heap its size, such as {@code 256m}
     */
    static List<String> jvm(String heap) {
        return List.of(
                "-XX:+UseSerialGC",
                "-Xmx" + heap,
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:ArchiveRelocationMode=0");
    }

    /**
     * Starts attackers, and returns once they have begun.
     *
     * @param folder gets their credentials, and what they print
     */
    static Attack begin(Path folder, FabricCluster managers, Force force) throws IOException {
        Files.createDirectories(folder);
        Path token = folder.resolve("mallory.token");
        if (force.peer()) {
            Files.writeString(token, managers.createToken(Role.PEER, 1).text());
        }
        Path operator = folder.resolve("eve.json");
        if (force.operator()) {
            managers.manager()
                    .runCli(
                            "operator",
                            "create",
                            "eve-" + folder.getFileName(),
                            "--role",
                            "operator",
                            "--out",
                            operator);
        }
        List<String> arguments = new ArrayList<>(List.of(
                Integer.toString(force.strangers()),
                Integer.toString(force.addresses()),
                force.peer() ? token.toString() : NOBODY,
                force.operator() ? operator.toString() : NOBODY));
        arguments.addAll(managers.apiAddresses());
        List<String> command = new ArrayList<>(List.of("nice", "-n", "19"));
        command.addAll(JvmCommands.forMainClass(List.of("-Xmx2g"), Attackers.class, arguments));
        Path output = folder.resolve("strikes.txt");
        // The attackers end when their input does.
        Attack attack = new Attack(
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start(),
                output);
        Await.until("an attack", BEGUN, () -> attack.strikes().size() > 0);
        return attack;
    }

    boolean isAlive() {
        return attackers.isAlive();
    }

    /** Returns one strike for each second. */
    List<Strike> strikes() {
        try (Stream<String> lines = Files.lines(output)) {
            return lines.map(Strike::parse).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    long mostHeld() {
        return strikes().stream().mapToLong(Strike::held).max().orElse(0);
    }

    Strike last() {
        List<Strike> all = strikes();
        return all.get(all.size() - 1);
    }

    @Override
    public void close() {
        attackers.destroyForcibly();
    }
}
