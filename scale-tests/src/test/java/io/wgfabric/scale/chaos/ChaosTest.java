package io.wgfabric.scale.chaos;

import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Runs fault-injection suites against real manager processes. Requires root, nft, e2fsprogs and the prerequisites of
 * {@code fabric lab}.
 *
 * <ul>
 *   <li>{@code -Dchaos.managers=3}: number of managers under random faults; the stage {@code soak} also has five
 *   <li>{@code -Dchaos.seconds=60}: duration of the random faults
 *   <li>{@code -Dchaos.rounds=8}: number of times that all managers are killed at once
 *   <li>{@code -Dchaos.rare=true}: also change manager addresses and make clocks jump by days or decades
 *   <li>{@code -Dchaos.seed=N}: repeat the random choices of an earlier run, as far as process timing allows
 * </ul>
 */
@Tag("managers")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ChaosTest {
    private static final int DEFAULT_SECONDS = 60;
    private static final int DEFAULT_ROUNDS = 8;

    private static Duration duration() {
        return Duration.ofSeconds(Integer.getInteger("chaos.seconds", DEFAULT_SECONDS));
    }

    private static long seed() {
        return Long.getLong("chaos.seed", new Random().nextInt(1_000_000));
    }

    @Order(1)
    @Test
    void losesNoDataUnderRandomFaults() throws InterruptedException {
        ChaosScenarios.randomFaults(Integer.getInteger("chaos.managers", 3), duration(), seed());
    }

    @Order(2)
    @Test
    void acknowledgedWritesSurviveCrashOfAllManagers() throws InterruptedException {
        ChaosScenarios.killAll(3, Integer.getInteger("chaos.rounds", DEFAULT_ROUNDS), seed());
    }

    @Order(3)
    @Test
    void managerStopsAndReportsDiskFailure() throws InterruptedException {
        ChaosScenarios.diskFaults(seed());
    }

    @Order(4)
    @Test
    void blackholedManagerDoesNotBlockClients() throws InterruptedException {
        ChaosScenarios.blackhole(seed());
    }

    @Order(5)
    @Test
    void disconnectedHostDoesNotBlockClients() throws InterruptedException {
        ChaosScenarios.isolateMembers(seed());
    }
}
