package io.wgfabric.simulation.world;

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

/** Tests that what a log on a real file system has acknowledged survives a power failure. */
@Tag("host")
class PowerCutTest {

    @BeforeAll
    static void mayMount() {
        assertTrue(PowerCut.isPossible(), "needs root, mkfs.ext4 and a loop device");
    }

    @Test
    void whatIsSaidToBeOnTheDisk_isThere() {
        assertEquals("", new PowerCut().apply(new long[0]));
    }

    /** The simulated disk cannot show these rules broken, since they are the real disk's. */
    @ParameterizedTest
    @CsvSource({
        "the real disk never forces file contents, channel.force(metadata);",
        "the real disk never forces directory changes, channel.force(true);"
    })
    void brokenRuleIsCaught(String name, String text, @TempDir Path folder) throws Exception {
        String file = "fabric-jgroups/src/main/java/io/wgfabric/jgroups/wal/DirectoryDisk.java";
        String caught = new BrokenRule(name, file, text, "", false, 0)
                .hunt(Path.of("..").toAbsolutePath().normalize(), folder, PowerCut.class);
        System.getLogger(PowerCutTest.class.getName()).log(System.Logger.Level.INFO, "{0}: {1}", name, caught);
        assertFalse(caught.isEmpty(), name + " was not caught");
    }
}
