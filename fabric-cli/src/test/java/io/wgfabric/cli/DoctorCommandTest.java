package io.wgfabric.cli;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.cli.doctor.DiagnosticResult;
import io.wgfabric.cli.doctor.DiagnosticResult.Severity;
import io.wgfabric.cli.doctor.DoctorCommand;
import io.wgfabric.manager.server.ClusterTestBase;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

class DoctorCommandTest extends ClusterTestBase {
    private CapturedCliResult run(String... extraArguments) {
        String[] doctor = {"doctor", "--data", root.resolve("m1").toString()};
        return CapturedCliResult.execute(CapturedCliResult.concat(doctor, extraArguments));
    }

    @Test
    void exitsNonZeroOnlyWhenCheckFails() throws Exception {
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
        assertExitCode(1, failed);
        JsonNode row = failed.json()
                .valueStream()
                .filter(finding -> finding.path("result").asString().equals("failed"))
                .findFirst()
                .orElseThrow();
        assertEquals("rights", row.path("check").asString());
        assertEquals(key + " is readable by other users", row.path("found").asString());
        assertEquals("chmod 600 " + key, row.path("mend").asString());
        assertExitCode(2, run("--no-such-option"));
    }

    @Test
    void tableFitsEightyColumnsAndListsFailuresFirst() {
        String longRemedy = "replace it ".repeat(20).strip();
        List<DiagnosticResult> findings = List.of(
                new DiagnosticResult("rights", Severity.OK, "6 files are accessible only to their owner", ""),
                new DiagnosticResult("state", Severity.FAILED, "m1 has " + "a".repeat(200), longRemedy));

        String text = DoctorCommand.format(findings);

        assertTrue(text.lines().allMatch(line -> line.length() <= 80), text);
        assertTrue(text.startsWith("CHECK         RESULT   DETAILS\nstate         FAILED   m1 has"), text);
        assertTrue(text.contains("\npermissions   ok "), text);
        assertTrue(text.endsWith("\n\n1 failed, 0 with warnings.\n"), text);
    }
}
