package io.wgfabric.simulation.internal.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ExternalCommandRunnerTest {
    @Test
    void commandsInheritOnlyTheRuntimeOfTheUsersSettings() {
        List<String> command = List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                EnvironmentPrinter.class.getName());

        ExternalCommandRunner.Result result = ExternalCommandRunner.run(
                Duration.ofMinutes(1), Map.of("FABRIC_RUNTIME", "jvm", "FABRIC_DATA", "/var/lib/fabric"), command);

        assertEquals(
                List.of("FABRIC_RUNTIME=jvm"),
                result.out().lines().filter(line -> line.startsWith("FABRIC_")).toList());
    }

    /** Prints the environment of a command that it runs. */
    static final class EnvironmentPrinter {
        private EnvironmentPrinter() {}

        @SuppressWarnings("SystemOut")
        public static void main(String[] arguments) {
            System.out.print(ExternalCommandRunner.runChecked("env").out());
        }
    }
}
