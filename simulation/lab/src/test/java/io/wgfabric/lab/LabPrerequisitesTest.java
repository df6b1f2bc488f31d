package io.wgfabric.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LabPrerequisitesTest {
    @Test
    void otherSystemsAreSentToLinux() {
        assertEquals(Optional.empty(), LabPrerequisites.diagnoseSystem("Linux"));
        assertTrue(LabPrerequisites.diagnoseSystem("Mac OS X").orElseThrow().endsWith("in a Linux virtual machine"));
        assertTrue(LabPrerequisites.diagnoseSystem("Windows 11").orElseThrow().contains("WSL 2"));
    }

    @Test
    void missingProgramsShareOneInstallCommand() {
        assertEquals(Optional.empty(), LabPrerequisites.diagnosePrograms(Map.of()));
        assertEquals(
                Optional.of("the lab needs absent-a, absent-b, absent-c; on Debian or Ubuntu, run"
                        + " 'sudo apt-get install --no-install-recommends one two'"),
                LabPrerequisites.diagnosePrograms(Map.of("absent-a", "one", "absent-b", "two", "absent-c", "one")));
    }

    @Test
    void namesTheSysctlThatRestrictsUserNamespaces(@TempDir Path sysctls) {
        LabPrerequisites checks = new LabPrerequisites("./fabric", sysctls);
        TestFileUtils.write(sysctls.resolve("user/max_user_namespaces"), "1000\n");
        TestFileUtils.write(sysctls.resolve("kernel/apparmor_restrict_unprivileged_userns"), "0\n");
        assertEquals(
                "cannot set up a user namespace (denied); run 'sudo ./fabric lab'",
                checks.diagnoseSandbox(false, "denied"));

        TestFileUtils.write(sysctls.resolve("kernel/apparmor_restrict_unprivileged_userns"), "1\n");
        assertEquals(
                "this system restricts user namespaces (kernel.apparmor_restrict_unprivileged_userns=1);"
                        + " run 'sudo ./fabric lab'",
                checks.diagnoseSandbox(false, "denied"));
        assertTrue(checks.diagnoseSandbox(true, "denied").endsWith("'./fabric lab --engine docker'"));

        TestFileUtils.write(sysctls.resolve("kernel/unprivileged_userns_clone"), "0\n");
        assertTrue(checks.diagnoseSandbox(false, "denied").contains("(kernel.unprivileged_userns_clone=0)"));
    }

    @Test
    void distinguishesMissingFromInaccessibleTunDevice(@TempDir Path sysctls) {
        LabPrerequisites checks = new LabPrerequisites("./fabric", sysctls);

        assertEquals(Optional.empty(), checks.diagnoseTun(true, true));
        assertTrue(checks.diagnoseTun(true, false).orElseThrow().endsWith("run 'sudo ./fabric lab'"));
        assertTrue(checks.diagnoseTun(false, false).orElseThrow().contains("'sudo modprobe tun'"));
    }
}
