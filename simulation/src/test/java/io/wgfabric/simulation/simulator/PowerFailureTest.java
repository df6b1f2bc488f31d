package io.wgfabric.simulation.simulator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that acknowledged writes to the write-ahead log survive a power failure on a real file system. */
@Tag("host")
class PowerFailureTest {

    @BeforeAll
    static void requireLoopMounts() {
        assertTrue(PowerFailureChecker.isSupported(), "test requires root, mkfs.ext4 and a loop device");
    }

    @Test
    void acknowledgedWritesSurvivePowerFailure() {
        assertEquals("", new PowerFailureChecker().apply(new long[0]));
    }

    /**
     * Tests that a missing fsync call is detected as data loss. The simulator cannot catch this bug, because it
     * replaces the disk.
     */
    @ParameterizedTest
    @CsvSource({
        "file contents are never fsynced, channel.force(metadata);",
        "directory changes are never fsynced, channel.force(true);"
    })
    void powerFailureKillsMissingFsyncMutant(String name, String snippet, @TempDir Path directory) throws Exception {
        String file = "fabric-raft/src/main/java/io/wgfabric/raft/wal/LocalRaftFileSystem.java";
        String failure = new SourceCodeMutant(name, file, snippet, "", false, 0)
                .run(Path.of("..").toAbsolutePath().normalize(), directory, PowerFailureChecker.class);
        System.getLogger(PowerFailureTest.class.getName()).log(System.Logger.Level.INFO, "{0}: {1}", name, failure);
        assertFalse(failure.isEmpty(), "mutant '" + name + "' survived");
    }
}
