package io.wgfabric.cli.doctor;

import static io.wgfabric.cli.doctor.Finding.failed;
import static io.wgfabric.cli.doctor.Finding.ok;
import static io.wgfabric.cli.doctor.Finding.warning;

import io.wgfabric.agent.firewall.FirewallConflicts;
import io.wgfabric.core.crypto.CertificateRenewalPolicy;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Diagnostic checks of the local node's certificate, ports, routing and MTU. All methods are pure functions. */
final class NodeChecks {
    private static final String CERTIFICATE_CHECK = "certificate";

    /**
     * The divisor of a certificate's lifetime that gives the remaining time at which renewal is overdue. It normally
     * happens after two thirds.
     */
    private static final int OVERDUE_DIVISOR = 4;

    /** WireGuard's overhead per packet over IPv4, in bytes: 20 for IPv4, 8 for UDP and 32 for WireGuard. */
    static final int IPV4_OVERHEAD = 60;

    static final int IPV6_OVERHEAD = 80;

    private NodeChecks() {}

    /** The process that listens on a TCP port. */
    enum PortOwner {
        NONE,
        THIS_MANAGER,
        OTHER_PROCESS
    }

    /**
     * The state of a WireGuard interface and its port.
     *
     * @param bound whether any process has bound the UDP port
     */
    record InterfaceState(String interfaceName, boolean exists, int port, boolean bound) {}

    /**
     * The underlay path from a WireGuard interface to a host.
     *
     * @param destination the destination address
     * @param link the outgoing interface
     */
    record UnderlayPath(String interfaceName, int mtu, String link, int linkMtu, String destination, boolean ipv6) {
        /** Returns the size in bytes of the largest encapsulated packet for this interface. */
        int maxPacketSize() {
            return mtu + overhead();
        }

        int overhead() {
            return ipv6 ? IPV6_OVERHEAD : IPV4_OVERHEAD;
        }
    }

    /**
     * The result of pinging with large packets that must not be fragmented.
     *
     * @param smallReplied whether small packets got a reply; if not, the probe is inconclusive
     * @param reportedMtu the path MTU that a router reported; 0 if none
     */
    record MtuProbeResult(boolean smallReplied, boolean largeReplied, int reportedMtu) {}

    /**
     * Checks that the node's certificate is valid and not overdue for renewal.
     *
     * @param clockOffset the offset of the managers' clocks from the local clock; null if unknown
     * @param startCommand the command that starts the node, which renews the certificate
     */
    static Finding checkCertificate(
            Instant notBefore, Instant notAfter, Instant now, @Nullable Duration clockOffset, String startCommand) {
        if (now.isBefore(notBefore)) {
            String message = "not valid before " + notBefore;
            if (clockOffset == null) {
                return failed(
                        CERTIFICATE_CHECK,
                        message,
                        "compare the local clock with the managers' clocks and sync the wrong one with NTP");
            }
            return clockOffset.abs().compareTo(ManagerChecks.CLOCK_SKEW_LIMIT) < 0
                    ? failed(
                            CERTIFICATE_CHECK,
                            message + " because the issuer's clock was ahead",
                            "start the node to renew it: " + startCommand)
                    : failed(CERTIFICATE_CHECK, message, "sync this host's clock with NTP");
        }
        if (now.isAfter(notAfter.plus(CertificateRenewalPolicy.GRACE_PERIOD))) {
            return failed(
                    CERTIFICATE_CHECK,
                    "expired at " + notAfter + ", too long ago to renew automatically",
                    "an operator must readmit this node: fabric node readmit NAME");
        }
        if (now.isAfter(notAfter)) {
            return failed(CERTIFICATE_CHECK, "expired at " + notAfter, "start the node to renew it: " + startCommand);
        }
        Duration remaining = Duration.between(now, notAfter);
        String message = "valid until " + notAfter;
        boolean overdue =
                remaining.compareTo(Duration.between(notBefore, notAfter).dividedBy(OVERDUE_DIVISOR)) < 0;
        return overdue
                ? warning(
                        CERTIFICATE_CHECK,
                        message + ", but renewal is overdue",
                        "check the node's log for errors, or start the node: " + startCommand)
                : ok(CERTIFICATE_CHECK, message);
    }

    /** Checks a port of the local manager. */
    static Finding checkListener(int port, String option, PortOwner owner) {
        return switch (owner) {
            case THIS_MANAGER -> ok("port", port + "/tcp is open");
            case NONE ->
                failed("port", "nothing is listening on " + port + "/tcp", "start the manager: fabric server run");
            case OTHER_PROCESS ->
                failed(
                        "port",
                        port + "/tcp is in use, but not by this manager",
                        "find the process (ss -ltnp) and stop it, or run: fabric server run " + option + " PORT");
        };
    }

    /** Checks the replication port of another manager. */
    static Finding checkReplication(String address, boolean reachable) {
        return reachable
                ? ok("port", "replication port " + address + " is reachable")
                : failed(
                        "port",
                        "replication port " + address + " is unreachable",
                        "start that manager or open the port");
    }

    /**
     * Checks that the WireGuard interface exists and is bound to its UDP port.
     *
     * @param startCommand the command that starts the agent
     */
    static Finding checkInterface(InterfaceState state, String startCommand) {
        String port = state.port() + "/udp";
        if (state.exists() && state.bound()) {
            return ok("port", state.interfaceName() + " is listening on " + port);
        }
        if (state.bound()) {
            return failed(
                    "port",
                    port + " is in use by another process and " + state.interfaceName() + " does not exist",
                    "stop that process (ss -lunp), then run: " + startCommand);
        }
        return failed(
                "port",
                state.exists()
                        ? state.interfaceName() + " exists, but nothing is listening on " + port
                        : state.interfaceName() + " does not exist and nothing is listening on " + port,
                "start the node: " + startCommand);
    }

    /**
     * Checks that traffic to other nodes is routed through the WireGuard interface.
     *
     * @param routingError the error if traffic to other nodes bypasses the WireGuard interface; otherwise null
     */
    static Finding checkRouting(String interfaceName, @Nullable String routingError) {
        return routingError == null
                ? ok("way", "traffic to other nodes is routed through " + interfaceName)
                : failed(
                        "way",
                        routingError,
                        "stop the conflicting program or delete its routing rule: ip rule del pref NUMBER");
    }

    /**
     * Reports a firewall conflict. Blocked inbound traffic may be intentional, so it is a warning. Blocked forwarding
     * that other nodes rely on is a failure.
     */
    static Finding firewallFinding(FirewallConflicts.Conflict conflict) {
        return conflict.hook() == FirewallConflicts.Hook.INPUT
                ? warning("firewall", conflict.summary(), conflict.fixCommand())
                : failed("firewall", conflict.summary(), conflict.fixCommand());
    }

    /** Checks a port that a new node would use. */
    static Finding checkPortAvailable(String port, String option, boolean inUse) {
        return inUse
                ? warning("port", port + " is in use by another process", "choose another port with " + option)
                : ok("port", port + " is available");
    }

    /**
     * Checks that encapsulated WireGuard packets fit the MTU of the underlay path.
     *
     * @param probe null if no probe was sent
     */
    static Finding checkMtu(UnderlayPath path, @Nullable MtuProbeResult probe) {
        String name = path.interfaceName();
        if (path.maxPacketSize() > path.linkMtu()) {
            return failed(
                    "mtu",
                    name + " MTU " + path.mtu() + " is too large for " + path.link() + " MTU " + path.linkMtu(),
                    "ip link set dev " + name + " mtu " + (path.linkMtu() - IPV6_OVERHEAD));
        }
        if (probe != null && probe.smallReplied() && !probe.largeReplied()) {
            String remedy = probe.reportedMtu() > 0
                    ? "ip link set dev " + path.link() + " mtu " + probe.reportedMtu() + ", then restart the node"
                    : "lower the MTU of " + path.link() + ", then restart the node";
            return failed(
                    "mtu",
                    "packets of " + path.maxPacketSize() + " bytes do not reach " + path.destination()
                            + ", but smaller ones do",
                    remedy);
        }
        String measured =
                probe == null || !probe.smallReplied() ? "" : ", and full-size packets reach " + path.destination();
        return ok("mtu", name + " MTU " + path.mtu() + " fits " + path.link() + " MTU " + path.linkMtu() + measured);
    }
}
