package io.wgfabric.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.cli.doctor.DoctorCommand;
import io.wgfabric.cli.doctor.Finding;
import io.wgfabric.cli.doctor.Finding.Severity;
import io.wgfabric.core.codec.Json;
import io.wgfabric.manager.server.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

class DoctorCommandTest {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path root;

    private CapturedCliResult run(String... extraArguments) {
        String[] args = new String[extraArguments.length + 3];
        args[0] = "doctor";
        args[1] = "--data";
        args[2] = root.resolve("m1").toString();
        System.arraycopy(extraArguments, 0, args, 3, extraArguments.length);
        return CapturedCliResult.execute(args);
    }

    @Test
    void exitsNonZeroOnlyWhenCheckFails() throws Exception {
        try (TestCluster cluster = new TestCluster(root)) {
            cluster.init("m1");

            CapturedCliResult healthy = run();
            assertEquals(0, healthy.exitCode(), healthy.out());
            assertTrue(healthy.out().endsWith("No problems found.\n"), healthy.out());

            Path key = root.resolve("m1/sealing.key");
            Files.setPosixFilePermissions(root.resolve("m1"), PosixFilePermissions.fromString("rwxr-xr-x"));
            CapturedCliResult warned = run();
            assertEquals(0, warned.exitCode(), "a warning must not fail the command");
            assertTrue(warned.out().endsWith("0 failed, 1 with warnings.\n"), warned.out());

            Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw----r--"));
            CapturedCliResult failed = run("-o", "json");
            assertEquals(1, failed.exitCode());
            JsonNode row = Json.mapper()
                    .readTree(failed.out())
                    .valueStream()
                    .filter(finding -> finding.path("result").asString().equals("failed"))
                    .findFirst()
                    .orElseThrow();
            assertEquals("rights", row.path("check").asString());
            assertEquals(key + " is readable by other users", row.path("found").asString());
            assertEquals("chmod 600 " + key, row.path("mend").asString());
            assertEquals(2, run("--no-such-option").exitCode());
        }
    }

    @Test
    void tableFitsEightyColumnsAndListsFailuresFirst() {
        List<Finding> findings = List.of(
                new Finding("rights", Severity.OK, "6 files are accessible only to their owner", ""),
                new Finding(
                        "state",
                        Severity.FAILED,
                        "m1 has " + "a".repeat(200),
                        "replace it ".repeat(20).strip()));

        String text = DoctorCommand.format(findings);

        assertTrue(text.lines().allMatch(line -> line.length() <= 80), text);
        assertTrue(text.startsWith("CHECK         RESULT   DETAILS\nstate         FAILED   m1 has"), text);
        assertTrue(text.contains("\npermissions   ok "), text);
        assertTrue(text.endsWith("\n\n1 failed, 0 with warnings.\n"), text);
    }
}
