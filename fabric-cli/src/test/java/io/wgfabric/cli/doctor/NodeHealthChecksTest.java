package io.wgfabric.cli.doctor;

import static io.wgfabric.cli.doctor.DiagnosticAssertions.assertFailed;
import static io.wgfabric.cli.doctor.DiagnosticAssertions.assertSeverity;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.cli.doctor.DiagnosticResult.Severity;
import io.wgfabric.cli.doctor.NodeHealthChecks.MtuProbeResult;
import io.wgfabric.cli.doctor.NodeHealthChecks.PortOwner;
import io.wgfabric.cli.doctor.NodeHealthChecks.UnderlayPath;
import io.wgfabric.protocol.internal.wire.HeartbeatResponse.SignInStatus;
import java.net.DatagramSocket;
import java.net.ServerSocket;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class NodeHealthChecksTest {
    private static final Instant NOT_BEFORE = Instant.parse("2026-03-01T00:00:00Z");
    private static final Instant NOT_AFTER = NOT_BEFORE.plus(Duration.ofDays(7));
    private static final String START_COMMAND = "fabric peer run --data /d";

    private static DiagnosticResult checkCertificateAtAge(Duration age) {
        return NodeHealthChecks.checkCertificate(
                NOT_BEFORE, NOT_AFTER, NOT_BEFORE.plus(age), Duration.ofHours(1), START_COMMAND);
    }

    private static DiagnosticResult checkInterface(boolean exists, boolean portInUse) {
        return NodeHealthChecks.checkInterface(
                new NodeHealthChecks.InterfaceState("wgf0", exists, 51_820, portInUse), START_COMMAND);
    }

    @Test
    void warnsBeforeCertificateExpiresAndFailsAfter() {
        assertSeverity(Severity.OK, checkCertificateAtAge(Duration.ofDays(5)));
        DiagnosticResult overdue = checkCertificateAtAge(Duration.ofDays(6));
        assertSeverity(Severity.WARNING, overdue);
        assertEquals(
                "this node's certificate is overdue for renewal and expires at 2026-03-08T00:00:00Z:"
                        + " check the node's log for errors, or start the node: " + START_COMMAND,
                overdue.summary());
        assertEquals(
                "this node's certificate expired at 2026-03-08T00:00:00Z: start the node to renew the certificate: "
                        + START_COMMAND,
                assertFailed(checkCertificateAtAge(Duration.ofDays(8))));
    }

    @Test
    void refersQuarantinedEmployeeToAdministrator() {
        assertEquals(
                "laptop is quarantined (lost): contact your administrator",
                assertFailed(NodeHealthChecks.quarantinedLocally("laptop", "lost", /* isSignedIn= */ true)));
    }

    @Test
    void suggestsNodeRenewForLongExpiredCertificate() {
        assertTrue(assertFailed(checkCertificateAtAge(Duration.ofDays(38))).endsWith("fabric node readmit NAME"));
    }

    @Test
    void attributesNotYetValidCertificateToClockSkew() {
        assertEquals(
                "this node's certificate is not valid before 2026-03-01T00:00:00Z: sync this host's clock with NTP",
                assertFailed(checkCertificateAtAge(Duration.ofHours(-1))));
        Instant before = NOT_BEFORE.minusSeconds(3600);
        assertEquals(
                "this node's certificate is not valid before 2026-03-01T00:00:00Z because a manager's clock was ahead:"
                        + " start the node to renew the certificate: " + START_COMMAND,
                assertFailed(NodeHealthChecks.checkCertificate(
                        NOT_BEFORE, NOT_AFTER, before, Duration.ofSeconds(1), START_COMMAND)));
        assertEquals(
                "this node's certificate is not valid before 2026-03-01T00:00:00Z: compare the local clock"
                        + " with the managers' clocks and sync the wrong one with NTP",
                assertFailed(NodeHealthChecks.checkCertificate(NOT_BEFORE, NOT_AFTER, before, null, START_COMMAND)));
    }

    @Test
    void failsIfManagerPortIsClosedOrInUse() {
        assertEquals(
                "nothing is listening on 7443/tcp: start the manager: fabric server run",
                assertFailed(NodeHealthChecks.checkListener(7443, "--port", PortOwner.NONE)));
        assertEquals(
                "7443/tcp is in use, but not by this manager: find the process (ss"
                        + " -ltnp) and stop it, or run: fabric server run --port PORT",
                assertFailed(NodeHealthChecks.checkListener(7443, "--port", PortOwner.OTHER_PROCESS)));
        assertSeverity(Severity.OK, NodeHealthChecks.checkListener(7443, "--port", PortOwner.THIS_MANAGER));
        assertEquals(
                "replication port m2:7800 is unreachable: start the manager at m2:7800 or check its firewall",
                assertFailed(NodeHealthChecks.checkReplication("m2:7800", false)));
    }

    @Test
    void failsIfWireGuardPortIsUnboundOrInUse() {
        assertEquals(
                "wgf0 does not exist and nothing is listening on 51820/udp: start the node: " + START_COMMAND,
                assertFailed(checkInterface(false, false)));
        assertEquals(
                "WireGuard interface wgf0 does not exist, and another process is using its port 51820/udp:"
                        + " stop the process on 51820/udp (see 'ss -lunp'), then run: " + START_COMMAND,
                assertFailed(checkInterface(false, true)));
        assertEquals(
                "wgf0 exists, but nothing is listening on 51820/udp: start the node: " + START_COMMAND,
                assertFailed(checkInterface(true, false)));
        assertSeverity(Severity.OK, checkInterface(true, true));
    }

    @Test
    void warnsIfDefaultPortIsInUse() throws Exception {
        int port;
        try (DatagramSocket udp = new DatagramSocket(0);
                ServerSocket tcp = new ServerSocket(0)) {
            port = tcp.getLocalPort();
            assertTrue(HostFactsCollector.isUdpPortInUse(udp.getLocalPort()));
            assertTrue(HostFactsCollector.isTcpPortInUse(port));
        }
        assertFalse(HostFactsCollector.isTcpPortInUse(port));
        DiagnosticResult inUse = NodeHealthChecks.checkPortAvailable("51820/udp", "--wireguard-port", true);
        assertSeverity(Severity.WARNING, inUse);
        assertEquals(
                "51820/udp is in use by another process: choose another port with --wireguard-port", inUse.summary());
        assertSeverity(Severity.OK, NodeHealthChecks.checkPortAvailable("51820/udp", "--wireguard-port", false));
    }

    private static UnderlayPath underlay(int mtu, int linkMtu, boolean ipv6) {
        return new UnderlayPath("wgf0", mtu, "eth0", linkMtu, "192.0.2.1", ipv6);
    }

    @Test
    void narrowLinkOrPathNeedsNoAction() {
        String adapts = "; the agent lowers the MTU for each peer that needs it";
        assertEquals(
                DiagnosticResult.ok("mtu", "eth0 has MTU 1280" + adapts),
                NodeHealthChecks.checkMtu(underlay(1280, 1280, false), null));
        assertEquals(
                DiagnosticResult.ok("mtu", "packets of 1500 bytes do not reach 192.0.2.1" + adapts),
                NodeHealthChecks.checkMtu(underlay(1420, 1500, true), new MtuProbeResult(true, false)));
        assertEquals(
                DiagnosticResult.ok("mtu", "wgf0 MTU 1420 fits eth0 MTU 1500"),
                NodeHealthChecks.checkMtu(underlay(1420, 1500, false), new MtuProbeResult(false, false)),
                "the probe is inconclusive if the host ignores all pings");
    }

    @Test
    void warnsOnlyWhenTheSignInExpiresSoon() {
        String message = "the sign-in of alice expires at 1970-01-01T00:00:00Z";
        assertEquals(
                DiagnosticResult.ok("owner", message),
                NodeHealthChecks.checkSignIn(new SignInStatus("alice", Instant.EPOCH, false)));
        assertEquals(
                DiagnosticResult.warning("owner", message, "fabric peer login"),
                NodeHealthChecks.checkSignIn(new SignInStatus("alice", Instant.EPOCH, true)));
    }
}
