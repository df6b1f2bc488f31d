package io.wgfabric.cli.doctor;

import static io.wgfabric.cli.doctor.DiagnosticResult.failed;
import static io.wgfabric.cli.doctor.DiagnosticResult.ok;
import static io.wgfabric.cli.doctor.DiagnosticResult.warning;

import io.wgfabric.agent.internal.firewall.FirewallConflictDetector;
import io.wgfabric.agent.internal.relay.RelayStatus;
import io.wgfabric.agent.internal.wireguard.RoutingCheck;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.cli.output.TableCellFormatter;
import io.wgfabric.protocol.internal.crypto.CertificateRenewalPolicy;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import io.wgfabric.protocol.internal.system.UnderlayAddressFinder;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.HeartbeatResponse.SignInStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Diagnostic checks of the local node's certificate, ports, routing and MTU. All methods are pure functions. */
final class NodeHealthChecks {
    private static final String CERTIFICATE_CHECK = "certificate";

    /** Certificate renewal is overdue when less than 1/N of the lifetime remains. It is due at 1/3. */
    private static final int OVERDUE_DIVISOR = 4;

    /** WireGuard's overhead per packet over IPv4, in bytes: 20 for IPv4, 8 for UDP and 32 for WireGuard. */
    static final int IPV4_OVERHEAD = 60;

    static final int IPV6_OVERHEAD = 80;

    /** Limits the findings about other nodes, because many nodes can share one configuration error. */
    private static final int MAX_REPORTED_NODES = 10;

    static final String FORWARD_UDP = "a load balancer or port mapping must forward that port for UDP as well as TCP";

    private NodeHealthChecks() {}

    enum PortOwner {
        NONE,
        THIS_MANAGER,
        OTHER_PROCESS
    }

    /** The state of a WireGuard interface. {@code bound} is whether any process has bound its UDP port. */
    record InterfaceState(String interfaceName, boolean exists, int port, boolean bound) {}

    /** The underlay route that WireGuard packets take to one destination. {@code link} is the outgoing interface. */
    record UnderlayPath(String interfaceName, int mtu, String link, int linkMtu, String destination, boolean ipv6) {
        int maxPacketSize() {
            return mtu + overhead();
        }

        int overhead() {
            return ipv6 ? IPV6_OVERHEAD : IPV4_OVERHEAD;
        }
    }

    /** The result of pinging with small and large unfragmented packets. */
    record MtuProbeResult(boolean smallReplied, boolean largeReplied) {}

    /**
     * Checks that the node's certificate is valid and not overdue for renewal.
     *
     * @param clockOffset the offset of the managers' clocks from the local clock; null if unknown
     */
    static DiagnosticResult checkCertificate(
            Instant notBefore, Instant notAfter, Instant now, @Nullable Duration clockOffset, String startCommand) {
        String renew = "start the node to renew the certificate: " + startCommand;
        if (now.isBefore(notBefore)) {
            String message = "this node's certificate is not valid before " + notBefore;
            if (clockOffset == null) {
                String remedy = "compare the local clock with the managers' clocks and sync the wrong one with NTP";
                return failed(CERTIFICATE_CHECK, message, remedy);
            }
            String issuedEarly =
                    "this node's certificate is not valid before " + notBefore + " because a manager's clock was ahead";
            return clockOffset.abs().compareTo(ManagerHealthChecks.CLOCK_SKEW_LIMIT) < 0
                    ? failed(CERTIFICATE_CHECK, issuedEarly, renew)
                    : failed(CERTIFICATE_CHECK, message, "sync this host's clock with NTP");
        }
        if (now.isAfter(notAfter.plus(CertificateRenewalPolicy.GRACE_PERIOD))) {
            String message = "this node's certificate expired at " + notAfter + ", too long ago to renew automatically";
            return failed(CERTIFICATE_CHECK, message, "an operator must readmit this node: fabric node readmit NAME");
        }
        if (now.isAfter(notAfter)) {
            return failed(CERTIFICATE_CHECK, "this node's certificate expired at " + notAfter, renew);
        }
        Duration remaining = Duration.between(now, notAfter);
        boolean overdue =
                remaining.compareTo(Duration.between(notBefore, notAfter).dividedBy(OVERDUE_DIVISOR)) < 0;
        String remedy = "check the node's log for errors, or start the node: " + startCommand;
        return overdue
                ? warning(
                        CERTIFICATE_CHECK,
                        "this node's certificate is overdue for renewal and expires at " + notAfter,
                        remedy)
                : ok(CERTIFICATE_CHECK, "valid until " + notAfter);
    }

    static DiagnosticResult checkListener(int port, String option, PortOwner owner) {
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

    static DiagnosticResult checkReplication(String address, boolean reachable) {
        String port = "replication port " + address;
        return reachable
                ? ok("port", port + " is reachable")
                : failed(
                        "port", port + " is unreachable", "start the manager at " + address + " or check its firewall");
    }

    static DiagnosticResult checkInterface(InterfaceState state, String startCommand) {
        String port = state.port() + "/udp";
        if (state.exists() && state.bound()) {
            return ok("port", state.interfaceName() + " is listening on " + port);
        }
        if (state.bound()) {
            String message = "WireGuard interface " + state.interfaceName()
                    + " does not exist, and another process is using its port " + port;
            return failed(
                    "port", message, "stop the process on " + port + " (see 'ss -lunp'), then run: " + startCommand);
        }
        String problem = state.exists()
                ? " exists, but nothing is listening on "
                : " does not exist and nothing is listening on ";
        return failed("port", state.interfaceName() + problem + port, "start the node: " + startCommand);
    }

    /** Reports the packets that the kernel would misroute, or that there are none. */
    static List<DiagnosticResult> checkRouting(String interfaceName, List<RoutingCheck.Fault> faults) {
        return faults.isEmpty()
                ? List.of(ok("routing", "traffic to other nodes is routed through " + interfaceName))
                : faults.stream()
                        .map(fault -> failed("routing", fault.summary(), fault.remedy()))
                        .toList();
    }

    /** Reports the underlay addresses that are overlay addresses, or that this host resolves to one. */
    static List<DiagnosticResult> checkUnderlay(Netmap netmap, IdentityStore.Identity identity) {
        Stream<DiagnosticResult> published = netmap.members().stream()
                .flatMap(member -> member.endpoints().addresses().stream()
                        .filter(netmap::isOverlayAddress)
                        .limit(1)
                        .map(address -> failed(
                                "underlay",
                                "node " + member.name() + " publishes the overlay address " + address
                                        + " as its endpoint",
                                "correct the --advertise option of that node")))
                .limit(MAX_REPORTED_NODES);
        // A manager's current address is in the netmap.
        String advertise = identity.role() == NodeRole.PEER ? identity.advertise() : null;
        Stream<DiagnosticResult> resolved = Stream.concat(
                        netmap.underlayEndpoints().stream(), Stream.ofNullable(advertise))
                .map(UnderlayAddressFinder::hostOf)
                .distinct()
                .flatMap(host -> UnderlayAddressFinder.findAddress(host, netmap::isOverlayAddress).stream()
                        .map(address -> failed(
                                "underlay",
                                "the advertised host " + host + " resolves to the overlay address " + address,
                                "correct its entry in /etc/hosts or DNS, or advertise another address")));
        return Stream.concat(published, resolved).toList();
    }

    /**
     * Converts a firewall conflict to a diagnostic result. Blocked forwarding is a failure. Blocked inbound traffic is
     * only a warning, because it may be intentional.
     */
    static DiagnosticResult firewallFinding(FirewallConflictDetector.Conflict conflict) {
        return conflict.hook() == FirewallConflictDetector.Hook.INPUT
                ? warning("firewall", conflict.summary(), conflict.fixCommand())
                : failed("firewall", conflict.summary(), conflict.fixCommand());
    }

    static DiagnosticResult checkSignIn(SignInStatus signIn) {
        return signIn.expiresSoon()
                ? warning("owner", signIn.describe(), "fabric peer login")
                : ok("owner", signIn.describe());
    }

    static DiagnosticResult expired(String name, String reason, boolean isDevice) {
        return failed(
                "node",
                name + " has expired (" + reason + ")",
                isDevice
                        ? "its owner must renew it under 'My devices' in the web UI"
                        : "its owner must run on it: fabric peer login");
    }

    static DiagnosticResult quarantined(String name, String reason) {
        return failed(
                "node",
                name + " is quarantined (" + reason + ")",
                "to end the quarantine, run on a manager: fabric node release " + name);
    }

    /** Reports a quarantine on the node itself. A user who signed in there cannot run an operator's command. */
    static DiagnosticResult quarantinedLocally(String name, String reason, boolean isSignedIn) {
        return isSignedIn
                ? failed("node", name + " is quarantined (" + reason + ")", "contact your administrator")
                : quarantined(name, reason);
    }

    /** Warns about advertised routes that are not approved. Advertising an address pool is an offer to be a hub. */
    static List<DiagnosticResult> checkRouteApprovals(NodeInfo node, List<Prefix> pools) {
        List<Prefix> advertised = node.routing().advertisedRoutes();
        List<Prefix> approved = node.routing().routes();
        List<Prefix> subnets =
                advertised.stream().filter(route -> !pools.contains(route)).toList();
        List<Prefix> unapproved =
                subnets.stream().filter(route -> !approved.contains(route)).toList();
        List<DiagnosticResult> findings = new ArrayList<>();
        if (!unapproved.isEmpty()) {
            // The command replaces the approvals, so it must repeat the existing ones.
            findings.add(warning(
                    "routes",
                    "advertised routes are not approved (" + TableCellFormatter.join(unapproved) + ")",
                    "run on a manager: fabric node routes " + node.name() + " --approve "
                            + TableCellFormatter.join(subnets)));
        }
        if (advertised.stream().anyMatch(pools::contains) && !node.routing().hub()) {
            findings.add(warning(
                    "routes",
                    "the offer to be a hub is not approved",
                    "run on a manager: fabric node hub " + node.name()));
        }
        return findings;
    }

    static DiagnosticResult checkPortAvailable(String port, String option, boolean inUse) {
        return inUse
                ? warning("port", port + " is in use by another process", "choose another port with " + option)
                : ok("port", port + " is available");
    }

    /** Describes how WireGuard packets fit an underlay path. A narrow one is no fault, because the agent adapts. */
    static DiagnosticResult checkMtu(UnderlayPath path, @Nullable MtuProbeResult probe) {
        String name = path.interfaceName();
        String adapts = "; the agent lowers the MTU for each peer that needs it";
        if (path.maxPacketSize() > path.linkMtu()) {
            return ok("mtu", path.link() + " has MTU " + path.linkMtu() + adapts);
        }
        if (probe != null && probe.smallReplied() && !probe.largeReplied()) {
            return ok(
                    "mtu", "packets of " + path.maxPacketSize() + " bytes do not reach " + path.destination() + adapts);
        }
        String measured =
                probe == null || !probe.smallReplied() ? "" : ", and full-size packets reach " + path.destination();
        return ok("mtu", name + " MTU " + path.mtu() + " fits " + path.link() + " MTU " + path.linkMtu() + measured);
    }

    /** Returns the finding for a node whose agent reports that it cannot pass traffic. */
    static Optional<DiagnosticResult> tunnelFailure(NodeInfo node) {
        String cause = node.lifecycle().cause();
        boolean failing = cause.startsWith(Heartbeat.FAILURE_PREFIX) || cause.startsWith(Heartbeat.TUNNEL_DOWN_PREFIX);
        return failing
                ? Optional.of(
                        failed("node", node.name() + " is offline (" + cause + ")", "check the log on " + node.name()))
                : Optional.empty();
    }

    /** Checks how this node reaches the relays. Returns empty if it uses none. */
    static Optional<DiagnosticResult> checkRelays(List<RelayStatus> relays) {
        if (relays.isEmpty()) {
            return Optional.empty();
        }
        String remedy = "allow UDP between this node's WireGuard port and the managers' API port (7443 by default); "
                + FORWARD_UDP;
        if (RelayStatus.allUnreachable(relays)) {
            return Optional.of(failed("relay", "no relay is reachable, so only direct paths work", remedy));
        }
        long udp = relays.stream()
                .filter(relay -> relay.transport() == RelayStatus.Transport.UDP)
                .count();
        long tls = relays.stream()
                .filter(relay -> relay.transport() == RelayStatus.Transport.TLS)
                .count();
        String ofAll = " of " + relays.size() + " relays";
        return Optional.of(
                tls > 0
                        ? warning("relay", "UDP is blocked to " + tls + ofAll + ", so relayed traffic uses TLS", remedy)
                        : ok("relay", udp + ofAll + " reachable over UDP"));
    }
}
