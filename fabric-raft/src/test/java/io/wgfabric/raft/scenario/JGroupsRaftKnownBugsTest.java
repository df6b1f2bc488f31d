package io.wgfabric.raft.scenario;

import static io.wgfabric.raft.scenario.InvariantViolationError.ViolationType.DELETED_ENTRY;
import static io.wgfabric.raft.scenario.InvariantViolationError.ViolationType.DIVERGED;
import static io.wgfabric.raft.scenario.InvariantViolationError.ViolationType.HUNG_REQUEST;
import static io.wgfabric.raft.scenario.InvariantViolationError.ViolationType.LOST_WRITE;
import static io.wgfabric.raft.scenario.InvariantViolationError.ViolationType.MINORITY_COMMIT;
import static io.wgfabric.raft.scenario.InvariantViolationError.ViolationType.NO_PROGRESS;
import static io.wgfabric.raft.scenario.InvariantViolationError.ViolationType.STALE_READ;
import static io.wgfabric.raft.scenario.InvariantViolationError.ViolationType.TWO_LEADERS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.raft.scenario.InvariantViolationError.ViolationType;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** Reproduces known bugs in the jgroups-raft 1.1.4 library. Each scenario must violate a specific Raft invariant. */
class JGroupsRaftKnownBugsTest {

    @TestFactory
    Stream<DynamicTest> upstreamViolatesExpectedInvariants(
            @TempDir(factory = TmpfsTempDirFactory.class) Path directory) {
        var elections = ElectionScenariosTest.class;
        var logs = LogRepairScenariosTest.class;
        var snapshots = SnapshotScenariosTest.class;
        var membership = MembershipScenariosTest.class;
        var faults = RaftFaultScenariosTest.class;
        return Stream.of(
                expectViolations(directory, elections, "s01", TWO_LEADERS, MINORITY_COMMIT, DIVERGED),
                expectViolations(directory, elections, "s03", TWO_LEADERS),
                expectViolations(directory, elections, "s04", LOST_WRITE),
                expectViolations(directory, elections, "s05", TWO_LEADERS),
                expectViolations(directory, elections, "s06", LOST_WRITE, DIVERGED),
                expectViolations(directory, logs, "s07", DIVERGED),
                expectViolations(directory, logs, "s08", LOST_WRITE, MINORITY_COMMIT),
                expectViolations(directory, logs, "s09", DIVERGED),
                expectViolations(directory, logs, "s10", LOST_WRITE, MINORITY_COMMIT),
                expectViolations(directory, snapshots, "s11", DELETED_ENTRY),
                expectViolations(directory, snapshots, "s12", LOST_WRITE),
                expectViolations(directory, snapshots, "s13", DIVERGED),
                expectViolations(directory, membership, "s14", MINORITY_COMMIT),
                expectViolations(directory, membership, "s15", LOST_WRITE, DIVERGED),
                expectViolations(directory, membership, "s16", NO_PROGRESS),
                expectViolations(directory, elections, "s17", NO_PROGRESS),
                expectViolations(directory, faults, "s18_leaderWithFailedDisk", NO_PROGRESS),
                expectViolations(directory, faults, "s19", STALE_READ, MINORITY_COMMIT),
                expectViolations(directory, faults, "t01", LOST_WRITE, MINORITY_COMMIT),
                expectViolations(directory, snapshots, "t02", LOST_WRITE),
                expectViolations(directory, membership, "t06", NO_PROGRESS));
    }

    @TestFactory
    @Tag("host")
    DynamicTest upstreamDivergesOnFullDisk(@TempDir(factory = TmpfsTempDirFactory.class) Path directory) {
        return expectViolations(directory, RaftFaultScenariosTest.class, "s18_partialWriteOnFullDisk", DIVERGED);
    }

    private static DynamicTest expectViolations(
            Path directory, Class<? extends RaftScenarioTestBase> testClass, String prefix, ViolationType... types) {
        List<Method> matches = Arrays.stream(testClass.getDeclaredMethods())
                .filter(method -> method.getName().startsWith(prefix) && method.isAnnotationPresent(Test.class))
                .toList();
        assertEquals(1, matches.size(), prefix);
        Method scenario = matches.get(0);
        return DynamicTest.dynamicTest(scenario.getName(), () -> {
            RaftScenarioTestBase instance = testClass.getDeclaredConstructor().newInstance();
            instance.init(directory.resolve(prefix), JGroupsRaftScenarioMember::new);
            try {
                InvariantViolationError violation = runScenario(instance, scenario);
                assertTrue(violation.types().containsAll(List.of(types)), violation.toString());
            } finally {
                instance.tearDown();
            }
        });
    }

    private static InvariantViolationError runScenario(RaftScenarioTestBase instance, Method scenario)
            throws Throwable {
        PrintStream err = System.err;
        // jgroups-raft prints the exceptions that it swallows.
        System.setErr(new PrintStream(OutputStream.nullOutputStream()));
        try {
            scenario.invoke(instance);
        } catch (InvocationTargetException thrown) {
            if (thrown.getCause() instanceof InvariantViolationError violation) {
                return violation;
            }
            throw thrown.getCause();
        } finally {
            System.setErr(err);
        }
        throw new AssertionError("expected upstream jgroups-raft to violate an invariant, but it passed");
    }

    @Test
    void s20_forwardedRequestHangsAfterLeaderCrash(@TempDir(factory = TmpfsTempDirFactory.class) Path directory) {
        try (RaftScenarioCluster cluster = new RaftScenarioCluster(directory, JGroupsRaftScenarioMember::new)) {
            cluster.bootstrap("A", "B", "C");
            ScenarioClientRequest forwarded = cluster.propose("B", "forwarded");
            cluster.crash("A");
            cluster.elect("B", "C");
            cluster.advance(60_000);
            cluster.expectDone(forwarded);
            InvariantViolationError violation = assertThrows(InvariantViolationError.class, cluster::verify);
            assertEquals(Set.of(HUNG_REQUEST), violation.types());
        }
    }
}
