package io.wgfabric.core.internal.simulation;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.machine.CommandRegistry;
import io.wgfabric.core.internal.state.FabricState;
import io.wgfabric.core.internal.state.TestStateMachine;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the simulation for many seeds. {@code -Dfabric.simulation.seeds=N} runs more of them, and {@code
 * -Dfabric.simulation.seed=N} starts at the seed that a failure has reported.
 */
class SimulationTest {
    private static final long FIRST_SEED = Long.getLong("fabric.simulation.seed", 0);
    private static final long DEFAULT_SEEDS = 60;
    private static final long SEEDS = Math.max(DEFAULT_SEEDS, Long.getLong("fabric.simulation.seeds", 0));

    /** The outcomes that the runs must reach. The invariants would also hold if every command were rejected. */
    private static final Set<String> REQUIRED_OUTCOMES = Set.of(
            "join-node accepted",
            "join-node token-expired",
            "join-node token-used-up",
            "remove-node accepted",
            "quarantine-node accepted",
            "release-node accepted",
            "end-quarantine node-wrong-state",
            "enroll-node accepted",
            "recheck-users accepted",
            "remove-user accepted",
            "grant-tag accepted",
            "set-service accepted",
            "remove-service accepted",
            "set-node-services accepted",
            "publish-key accepted",
            "advance-rotation accepted");

    @Test
    @Tag("extended")
    void invariantsHoldAndClusterConvergesForAllSeeds() {
        Set<String> missing = new TreeSet<>(REQUIRED_OUTCOMES);
        for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            FabricState state = Simulation.run(seed);
            Stream.of(state.audit(), state.nodeAudit())
                    .flatMap(chain -> chain.entries().values().stream())
                    .forEach(entry -> missing.remove(entry.action() + " " + entry.outcome()));
        }
        assertEquals(Set.of(), missing, "outcomes that no run reached");
    }

    /** The digest covers the whole run, because the state contains an audit entry for each request. */
    @Test
    void sameSeedProducesSameState() {
        Bytes digest = StateCodec.digest(Simulation.run(1));

        assertEquals(digest, StateCodec.digest(Simulation.run(1)));
        assertNotEquals(digest, StateCodec.digest(Simulation.run(2)));
    }

    /** Without a network, a run is long enough for users to lose and regain their access many times. */
    @Test
    @Tag("extended")
    void accessInvariantsHoldInLongRuns() {
        Set<String> missing = new TreeSet<>(Set.of(
                "admit-workload",
                "expire-sign-in",
                "expire-tag",
                "link-user",
                "suspend-user",
                "set-node-owner",
                "set-node-expiry",
                "rename-user",
                "renew-sign-in",
                "restore-user",
                "set-user-groups"));
        for (long seed = FIRST_SEED; seed < FIRST_SEED + 4; seed++) {
            var random = new SplittableRandom(seed);
            var generator = new RandomStateCommandGenerator();
            TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/16");
            for (int step = 0; step < 2_000; step++) {
                machine.now = machine.now.plusSeconds(1);
                var next = generator.next(machine.state, random);
                if (machine.apply(next.actor(), next.command()) instanceof CommandOutcome.Accepted) {
                    missing.remove(CommandRegistry.tag(next.command()).replace("/1", ""));
                }
                assertDoesNotThrow(
                        () -> StateMachineInvariantChecker.checkAccess(machine.state),
                        "seed " + seed + ", step " + step);
            }
            assertEquals(machine.state, StateCodec.decodeState(StateCodec.encode(machine.state)), "seed " + seed);
        }
        assertEquals(Set.of(), missing, "commands that no run accepted");
    }
}
