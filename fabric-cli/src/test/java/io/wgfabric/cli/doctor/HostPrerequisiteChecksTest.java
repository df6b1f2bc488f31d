package io.wgfabric.cli.doctor;

import static io.wgfabric.cli.doctor.DiagnosticAssertions.assertFailed;
import static io.wgfabric.cli.doctor.DiagnosticAssertions.assertSeverity;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.backend.WireGuardBackendFactory;
import io.wgfabric.cli.doctor.DiagnosticResult.Severity;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HostPrerequisiteChecksTest {
    private static final String ROOT_STATUS = """
            Name:\tjava
            Uid:\t0\t0\t0\t0
            CapEff:\t000001ffffffffff
            """;

    @TempDir
    private Path tempDir;

    private static DiagnosticResult findByCheck(List<DiagnosticResult> findings, String check) {
        return findings.stream()
                .filter(finding -> finding.check().equals(check))
                .findFirst()
                .orElseThrow();
    }

    private static DiagnosticResult checkWireGuardGo(String version, boolean ipv6, boolean secondaryAddress) {
        var host = new WireGuardBackendFactory.HostCapabilities(
                true, true, false, "wireguard-go", true, version, true, ipv6, secondaryAddress);
        return findByCheck(HostPrerequisiteChecks.checkPrograms(host), "wireguard");
    }

    @Test
    void nonRootUserFailsIfTunnelIsNeeded() {
        ProcessPrivileges user = ProcessPrivileges.parse("Uid:\t1000\t1000\t1000\t1000\nCapEff:\t0000000000000000\n");

        assertEquals(
                "running as user 1000, not root: run 'fabric' as root, e.g. with sudo, or join with --userspace",
                assertFailed(HostPrerequisiteChecks.checkPrivileges(user, true)));
        assertSeverity(Severity.OK, HostPrerequisiteChecks.checkPrivileges(user, false));
        assertSeverity(Severity.OK, HostPrerequisiteChecks.checkPrivileges(ProcessPrivileges.parse(ROOT_STATUS), true));
    }

    @Test
    void suggestsCapAddForRootWithoutNetAdmin() {
        ProcessPrivileges containerRoot =
                ProcessPrivileges.parse(ROOT_STATUS.replace("000001ffffffffff", "00000000a80425fb"));

        assertTrue(assertFailed(HostPrerequisiteChecks.checkPrivileges(containerRoot, true))
                .contains("--cap-add NET_ADMIN"));
    }

    @Test
    void acceptsNonRootUserWithNetAdmin() {
        ProcessPrivileges agent = ProcessPrivileges.parse("Uid:\t0\t999\t999\t999\nCapEff:\t0000000000001000\n");

        assertEquals(new ProcessPrivileges(999, true), agent);
        assertSeverity(Severity.OK, HostPrerequisiteChecks.checkPrivileges(agent, true));
    }

    @Test
    void suggestsPackagesForMissingPrograms() {
        List<DiagnosticResult> findings =
                HostPrerequisiteChecks.checkPrograms(new WireGuardBackendFactory.HostCapabilities(
                        false, false, false, "wireguard-go", false, "", false, false, false));

        assertTrue(assertFailed(findByCheck(findings, "ip")).endsWith("install the package iproute2"));
        assertTrue(assertFailed(findByCheck(findings, "wireguard"))
                .contains("run 'modprobe wireguard', or install the package wireguard-go"));
        assertTrue(assertFailed(findByCheck(findings, "tun"))
                .startsWith("/dev/net/tun cannot be opened: run 'modprobe tun'"));
        assertSeverity(Severity.WARNING, findByCheck(findings, "wg"));
    }

    @Test
    void kernelWireGuardRequiresWgButNotTun() {
        List<DiagnosticResult> kernel =
                HostPrerequisiteChecks.checkPrograms(new WireGuardBackendFactory.HostCapabilities(
                        true, false, true, "wireguard-go", false, "", false, false, false));

        assertTrue(assertFailed(findByCheck(kernel, "wg")).endsWith("install the package wireguard-tools"));
        assertTrue(kernel.stream().noneMatch(finding -> finding.check().equals("tun")));
        assertSeverity(Severity.OK, findByCheck(kernel, "wireguard"));
    }

    @Test
    void suggestsUpgradingWireGuardGoWithoutOffloads() {
        Function<String, DiagnosticResult> checkVersion = version -> checkWireGuardGo(version, false, false);

        assertSeverity(Severity.WARNING, checkVersion.apply("v0.0.20220316"));
        String outdated = checkVersion.apply("v0.0.20220316").toString();
        assertTrue(outdated.contains("apt install -t bookworm-backports wireguard-go"));
        assertSeverity(Severity.OK, checkVersion.apply("v0.0.20230223"));
        assertSeverity(Severity.OK, checkVersion.apply(""));
    }

    @Test
    void prefersOldWireGuardGoOnIpv6Host() {
        Function<String, DiagnosticResult> checkVersion = version -> checkWireGuardGo(version, true, false);

        assertSeverity(Severity.OK, checkVersion.apply("v0.0.20220316"));
        assertTrue(checkVersion.apply("v0.0.20230223").toString().contains("drops packets to IPv6 peers"));
    }

    @Test
    void prefersOldWireGuardGoWithSecondaryAddress() {
        Function<String, DiagnosticResult> checkVersion = version -> checkWireGuardGo(version, false, true);

        assertTrue(checkVersion.apply("v0.0.20230223").toString().contains("replies from this host's primary address"));
        assertSeverity(Severity.OK, checkVersion.apply("v0.0.20220316"));
    }

    @Test
    void suggestsUdpGroForwardingWhereSupported() {
        String features = "generic-receive-offload: on\nrx-gro-list: off\nrx-udp-gro-forwarding: off\n";

        assertTrue(HostPrerequisiteChecks.checkOffloads("eth0", features)
                .toString()
                .contains("ethtool -K eth0 rx-udp-gro-forwarding on"));
        assertEquals(
                List.of(),
                HostPrerequisiteChecks.checkOffloads("eth0", features.replace("forwarding: off", "forwarding: on")));
        assertEquals(
                List.of(),
                HostPrerequisiteChecks.checkOffloads(
                        "eth0", features.replace("forwarding: off", "forwarding: off [fixed]")));
    }

    @Test
    void failsOnFullDiskAndWarnsOnLowSpace() {
        Path dataDir = Path.of("/var/lib/fabric");

        assertTrue(assertFailed(HostPrerequisiteChecks.checkDisk(dataDir, 12L << 20))
                .startsWith("12 MiB free in /var/lib/fabric: free"));
        assertSeverity(
                Severity.WARNING, HostPrerequisiteChecks.checkDisk(dataDir, HostPrerequisiteChecks.MIN_FREE_BYTES));
        assertSeverity(Severity.OK, HostPrerequisiteChecks.checkDisk(dataDir, HostPrerequisiteChecks.LOW_FREE_BYTES));
    }

    @Test
    void suggestsChmodForGroupReadableKey() throws Exception {
        Path key = Files.writeString(tempDir.resolve("wireguard.json"), "{}");
        Path privateKey = Files.writeString(tempDir.resolve("tls.key"), "");
        Files.setPosixFilePermissions(tempDir, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-r-----"));
        Files.setPosixFilePermissions(privateKey, PosixFilePermissions.fromString("rw-------"));

        List<DiagnosticResult> findings = HostPrerequisiteChecks.checkPermissions(
                HostFactsCollector.fileModes(List.of(tempDir, key, privateKey, tempDir.resolve("sealing.key"))));

        assertEquals(2, findings.size());
        assertEquals(
                new DiagnosticResult(
                        "permissions",
                        Severity.WARNING,
                        tempDir + " is accessible to other users",
                        "chmod 700 " + tempDir),
                findings.get(0));
        assertEquals(key + " is readable by other users: chmod 600 " + key, assertFailed(findings.get(1)));
    }

    @Test
    void failsOnGroupWritableDirectory() throws Exception {
        Files.setPosixFilePermissions(tempDir, PosixFilePermissions.fromString("rwxrwx---"));

        List<DiagnosticResult> findings =
                HostPrerequisiteChecks.checkPermissions(HostFactsCollector.fileModes(List.of(tempDir)));

        assertEquals(tempDir + " is writable by other users: chmod 700 " + tempDir, assertFailed(findings.get(0)));
        Files.setPosixFilePermissions(tempDir, PosixFilePermissions.fromString("rwx------"));
        findings = HostPrerequisiteChecks.checkPermissions(HostFactsCollector.fileModes(List.of(tempDir)));
        assertSeverity(Severity.OK, findings.get(0));
    }

    @Test
    void suggestsSysctlForLowKernelLimits() {
        assertTrue(assertFailed(HostPrerequisiteChecks.checkInotify(0))
                .endsWith("sysctl -w fs.inotify.max_user_instances=1024"));
        assertSeverity(Severity.WARNING, HostPrerequisiteChecks.checkInotify(1));
        assertSeverity(Severity.OK, HostPrerequisiteChecks.checkInotify(2));
        SortedMap<String, Integer> limits = new TreeMap<>(Map.of("v4", 1024, "v6", 4096));
        assertEquals(
                List.of(new DiagnosticResult(
                        "limits",
                        Severity.WARNING,
                        "the kernel's neighbor (ARP) table holds up to 1024 entries;"
                                + " this host may need one for each of the 1100 nodes in its netmap",
                        "sysctl -w v4=2200")),
                HostPrerequisiteChecks.checkNeighborLimits(1100, limits));
        assertSeverity(
                Severity.OK,
                HostPrerequisiteChecks.checkNeighborLimits(100, limits).get(0));
        assertEquals(
                List.of(),
                HostPrerequisiteChecks.checkNeighborLimits(5000, new TreeMap<>()),
                "no finding where the limits are not visible, as in a container");
    }

    @Test
    void reportsFillLevelOfConnectionTrackingTable() {
        Map.of(0, Severity.OK, 749, Severity.OK, 750, Severity.WARNING, 990, Severity.FAILED)
                .forEach((count, severity) -> assertSeverity(
                        severity,
                        HostPrerequisiteChecks.checkConnectionTracking(count, 1000)
                                .get(0)));
        assertEquals(List.of(), HostPrerequisiteChecks.checkConnectionTracking(0, 0));
    }

    @Test
    void probesLocalHost() throws Exception {
        assertEquals(2, HostFactsCollector.availableInotifyInstances(2));
        assertTrue(HostFactsCollector.privileges().uid() >= 0);
        assertTrue(HostFactsCollector.freeBytes(tempDir.resolve("not/there/yet")) > 0);
        assertFalse(HostFactsCollector.hasInterface("no-such-link"));
    }
}
