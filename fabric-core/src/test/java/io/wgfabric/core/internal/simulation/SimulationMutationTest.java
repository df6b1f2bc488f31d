package io.wgfabric.core.internal.simulation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.internal.mutation.SourceCodeMutant;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Shows that the simulation's checks can fail: each injected bug must be reported by the check meant for it. */
@Tag("extended")
class SimulationMutationTest {
    private static final String API = "fabric-api/src/main/java/io/wgfabric/api/";
    private static final String CORE = "fabric-core/src/main/java/io/wgfabric/core/internal/";
    private static final int MAX_SEEDS = 40;

    /** Runs seeds until one fails. */
    static final class SeedSearch implements Executable {
        @Override
        public void execute() {
            for (long seed = 0; seed < MAX_SEEDS; seed++) {
                Simulation.run(seed);
            }
        }
    }

    @Test
    void seedsPassWithoutMutation() {
        new SeedSearch().execute();
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("mutants")
    void simulationDetectsMutant(SourceCodeMutant mutant, String violation, @TempDir Path directory) throws Throwable {
        Throwable failure = mutant.run(SeedSearch.class, directory)
                .orElseThrow(() -> new AssertionError("mutant '" + mutant + "' survived " + MAX_SEEDS + " seeds"));

        assertTrue(
                String.valueOf(failure.getMessage()).contains(violation),
                "mutant '" + mutant + "' was not reported as '" + violation + "': " + failure);
    }

    static Stream<Arguments> mutants() {
        return Stream.of(
                mutant(
                        "request ID is ignored",
                        CORE + "machine/FabricStateMachine.java",
                        "if (stored != null) {",
                        "if (stored != null && stored.outcome() == null) {",
                        "was applied twice"),
                mutant(
                        "audit entry depends on the process",
                        CORE + "machine/FabricStateMachine.java",
                        "definition.name(),",
                        "definition.name() + System.identityHashCode(tx),",
                        "diverged"),
                mutant(
                        "audit hash omits the previous entry",
                        CORE + "state/AuditLogHashChain.java",
                        "hash(lastHash, number, next)",
                        "hash(INITIAL_HASH, number, next)",
                        "audit chain is broken"),
                mutant(
                        "token use is not counted",
                        API + "internal/state/Token.java",
                        "used + 1",
                        "used",
                        "exceeded its use limit"),
                mutant(
                        "leased address stays free",
                        CORE + "state/AddressAllocator.java",
                        "queueWithout(address), free.minus(address));",
                        "queueWithout(address), free);",
                        "is assigned to two nodes"),
                mutant(
                        "restore loses the address holds",
                        CORE + "state/AddressAllocator.java",
                        "new AddressAllocator(addressPools, leases, holds,",
                        "new AddressAllocator(addressPools, leases, TreePMap.empty(),",
                        "restored a different state"),
                mutant(
                        "cluster time follows the fastest clock",
                        CORE + "presence/ClusterClock.java",
                        "sorted.get(sorted.size() - majority)",
                        "sorted.get(sorted.size() - 1)",
                        "is ahead of"),
                mutant(
                        "token lifetime is ignored",
                        API + "internal/state/Token.java",
                        "!now.isBefore(expires)",
                        "!now.isBefore(notBefore.plusSeconds(2))",
                        "token expired early"),
                mutant(
                        "quarantine duration is ignored",
                        CORE + "nodes/NodeQuarantineHandler.java",
                        "|| tx.time.isBefore(command.until())",
                        "",
                        "quarantine ended early"),
                mutant(
                        "nodes do not follow their owner",
                        CORE + "identity/NodeOwnerHandler.java",
                        "updated = node.withOwner(user.toOwner(expires));",
                        "updated = node;",
                        "stale copy of its owner"),
                mutant(
                        "agent accepts an older revision",
                        API + "common/StateVersion.java",
                        "return compareTo(other) < 0;",
                        "return false;",
                        "rolled back"),
                mutant(
                        "changed member does not cause a new netmap",
                        "fabric-protocol/src/main/java/io/wgfabric/protocol/internal/netmap/Netmap.java",
                        " && members.equals(other.members)",
                        "",
                        "is outdated"));
    }

    private static Arguments mutant(String name, String file, String snippet, String replacement, String violation) {
        return Arguments.of(new SourceCodeMutant(name, file, snippet, replacement), violation);
    }
}
