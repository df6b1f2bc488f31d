package io.wgfabric.cli.doctor;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.cluster.ClusterStatus;
import io.wgfabric.cli.doctor.DiagnosticResult.Severity;
import io.wgfabric.client.FabricClient;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.ManagerServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the diagnostics against real managers with injected faults. */
@Tag("slow")
class DoctorTest extends ClusterTestBase {
    private List<DiagnosticResult> diagnose(String name) {
        return Doctor.diagnose(root.resolve(name), null, false, InstantSource.system());
    }

    private static List<String> failures(List<DiagnosticResult> findings) {
        return findings.stream()
                .filter(finding -> finding.severity() == Severity.FAILED)
                .map(finding -> finding.check() + " " + finding.summary())
                .toList();
    }

    @Test
    void passesHealthyManagerAndDetectsFaults() throws Exception {
        ManagerServer server = cluster.init("m1");
        int port = server.settings().port();

        List<DiagnosticResult> healthy = diagnose("m1");
        assertEquals(List.of(), failures(healthy));
        assertTrue(
                healthy.contains(DiagnosticResult.ok("manager", "m1 is reachable at 127.0.0.1:" + port)),
                healthy.toString());
        assertTrue(healthy.contains(DiagnosticResult.ok("clock", "in sync with m1")), healthy.toString());

        Path key = root.resolve("m1/node/wireguard.json");
        Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-r--r--"));
        assertEquals(
                List.of("permissions " + key + " is readable by other users: chmod 600 " + key),
                failures(diagnose("m1")));
        Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-------"));

        server.close();
        assertEquals(
                List.of(
                        "port nothing is listening on " + port + "/tcp: start the manager: fabric server run",
                        "port nothing is listening on " + server.settings().replicationPort()
                                + "/tcp: start the manager: fabric server run",
                        "manager no response from 127.0.0.1:" + port + ": start the manager at 127.0.0.1:" + port
                                + " or check its firewall"),
                failures(diagnose("m1")));
        try (ServerSocket otherProcess = new ServerSocket(port, 50, InetAddress.getLoopbackAddress())) {
            Thread closer = new Thread(() -> acceptAndClose(otherProcess), "another-program");
            closer.start();
            assertTrue(failures(diagnose("m1"))
                    .get(0)
                    .startsWith("port " + port + "/tcp is in use, but not by this manager"));
        }
    }

    private static void acceptAndClose(ServerSocket socket) {
        try {
            while (true) {
                socket.accept().close();
            }
        } catch (IOException closed) {
            // The test has finished.
        }
    }

    @Test
    void detectsClockSkewDespiteNotYetValidCertificate() throws Exception {
        cluster.init("m1", InstantSource.offset(InstantSource.system(), Duration.ofHours(1)));

        List<String> failures = failures(diagnose("m1"));

        String skew = "clock this host's clock is (59|60) min behind 127.0.0.1:[0-9]+: sync both clocks with NTP.*";
        String invalid = "manager the certificate of manager 127.0.0.1:[0-9]+ is expired or not"
                + " yet valid according to this host's clock: enable NTP on this host and on the managers";
        for (String pattern : List.of(skew, invalid, "certificate this node's certificate is not valid before .*")) {
            assertTrue(failures.stream().anyMatch(line -> line.matches(pattern)), pattern + " not in " + failures);
        }
    }

    @Test
    void checksOnlyManagersFromWorkstation() throws Exception {
        cluster.init("m1");

        List<DiagnosticResult> findings = Doctor.diagnose(
                root.resolve("nothing"), root.resolve("m1/operator.json"), true, InstantSource.system());

        assertEquals(
                List.of("manager", "clock", "state"),
                findings.stream().map(DiagnosticResult::check).toList());
        assertEquals(List.of(), failures(findings));
    }

    @Test
    void checksPrerequisitesOnHostWithoutNode() {
        List<DiagnosticResult> findings = diagnose("nothing");

        assertEquals("privileges", findings.get(0).check());
        assertEquals(
                4,
                findings.stream()
                        .filter(finding -> finding.check().equals("port"))
                        .count());
        assertTrue(findings.stream().noneMatch(finding -> finding.check().equals("manager")));
    }

    @Test
    void reportsCorruptDataDirectory() throws Exception {
        Files.writeString(Files.createDirectories(root.resolve("m1")).resolve("settings.json"), "{");

        assertTrue(failures(diagnose("m1"))
                .get(0)
                .startsWith("data cannot read the data directory " + root.resolve("m1") + ": "));
    }

    @Test
    void expectsNoPingReplyFromManagerWithoutTunnel() throws Exception {
        cluster.init("m1");
        Fabric api = FabricClient.open(root.resolve("m1/operator.json"));
        await().until(() -> api.nodes().get("m1").heartbeat() != null);

        ClusterStatus status = api.cluster().status();
        assertEquals("online", status.managers().get(0).status());
        var expected = Map.of(status.manager().id(), false);
        assertEquals(expected, MembershipChecks.expectedToAnswer(status, List.of()));
        assertEquals(
                expected, MembershipChecks.expectedToAnswer(status, api.nodes().list()));
    }

    @Test
    void findsManagerThatCannotReachItsAdvertisedAddress() throws Exception {
        cluster.init("m1");
        Path settings = root.resolve("m1/settings.json");
        Files.writeString(settings, Files.readString(settings).replaceFirst("(\"advertisedPort\" ?: ?)[0-9]+", "$1 1"));
        List<DiagnosticResult> findings = diagnose("m1");
        assertEquals(List.of(), failures(findings));
        assertTrue(
                findings.toString().contains("cannot reach its advertised address 127.0.0.1:1,"), findings.toString());
    }
}
