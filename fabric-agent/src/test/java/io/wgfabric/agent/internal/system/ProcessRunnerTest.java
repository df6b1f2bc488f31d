package io.wgfabric.agent.internal.system;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ProcessRunnerTest {
    @Test
    void startsACommandAgainIfASignalKilledItBeforeItRan(@TempDir Path directory) {
        String killFirstAttempt = "mkdir \"$0\" 2>/dev/null && kill -KILL $$; exec \"$@\"";
        var runner = new ProcessRunner(List.of("sh", "-c", killFirstAttempt, directory + "/attempted"), true);

        assertEquals("done\n", runner.run("echo", "done").text());
    }

    @Test
    void doesNotRepeatACommandThatHasRun(@TempDir Path directory) throws IOException {
        Path runs = directory.resolve("runs");

        ProcessRunner.detached().run("sh", "-c", "echo run >>\"$0\"; kill -KILL $$", runs.toString());

        assertEquals(List.of("run"), Files.readAllLines(runs));
    }

    @Test
    void reportsACommandThatNeverStarts() {
        var runner = new ProcessRunner(List.of("sh", "-c", "kill -KILL $$"), true);

        var error = assertThrows(NetworkConfigException.class, () -> runner.run("echo"));

        assertEquals("cannot start 'echo': it was killed", error.getMessage());
    }
}
