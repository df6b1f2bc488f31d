package io.wgfabric.jgroups.internal;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.internal.mutation.SourceCodeMutant;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;

/**
 * Removes each of the two rules on which the safety of generations rests from the source code, and shows that a test
 * of {@link MembershipTest} then fails.
 */
@Tag("slow")
final class MembershipRuleTest {
    private static final String SOURCES = "fabric-jgroups/src/main/java/io/wgfabric/jgroups/internal/";

    /** The mutants run in their own class loader, so they learn their directory from a system property. */
    private static final String DIRECTORY_PROPERTY = "fabric.test.mutant.directory";

    @TempDir
    Path directory;

    @Test
    void voterMustBeIdentifiedByItsDisk() throws Throwable {
        assertDetected(
                new SourceCodeMutant(
                        "a voter is only a name",
                        SOURCES + "storage/DurableLog.java",
                        "diskId = new SecureRandom().nextLong();",
                        "diskId = 0;"),
                LostDisk.class,
                "a leader was elected without an acknowledged command");
    }

    @Test
    void snapshotAfterAStopEntryMustNotBelongToTheGenerationThatEnded() throws Throwable {
        assertDetected(
                new SourceCodeMutant(
                        "a snapshot keeps the old generation",
                        SOURCES + "raft/StateMachineAdapter.java",
                        "Generation current = generation;",
                        "Generation current = establishedGeneration;"),
                SnapshotOfStopEntry.class,
                "the old generation was revived");
    }

    private void assertDetected(SourceCodeMutant mutant, Class<? extends Executable> test, String expected)
            throws Throwable {
        System.setProperty(DIRECTORY_PROPERTY, directory.resolve("cluster").toString());
        Throwable failure = mutant.run(test, Files.createDirectory(directory.resolve("classes")))
                .orElseThrow(() -> new AssertionError("no test fails although " + mutant.name()));
        assertTrue(String.valueOf(failure.getMessage()).contains(expected), failure::toString);
    }

    private static void run(ThrowingConsumer<MembershipTest> scenario) throws Throwable {
        var test = new MembershipTest();
        test.createCluster(Path.of(System.getProperty(DIRECTORY_PROPERTY)));
        try {
            scenario.accept(test);
        } finally {
            test.closeCluster();
        }
    }

    static final class LostDisk implements Executable {
        @Override
        public void execute() throws Throwable {
            run(MembershipTest::voterThatLostItsDiskDoesNotVoteUntilItIsAddedAgain);
        }
    }

    static final class SnapshotOfStopEntry implements Executable {
        @Override
        public void execute() throws Throwable {
            run(MembershipTest::snapshotThatDiscardsTheStopEntryDoesNotReviveTheOldGeneration);
        }
    }
}
