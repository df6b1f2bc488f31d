package io.wgfabric.javalin.doctor;

import static io.wgfabric.javalin.doctor.Finding.failed;
import static io.wgfabric.javalin.doctor.Finding.ok;
import static io.wgfabric.javalin.doctor.Finding.warning;

import io.wgfabric.agent.wireguard.FirewallConflicts;
import io.wgfabric.core.crypto.CertificateRenewalPolicy;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Checks what a node needs of its machine. Pure. */
final class NodeChecks {
    private static final String CERTIFICATE = "certificate";

    /**
     * The part of a certificate's life that must be left: a quarter. It is renewed after two thirds, so with less left
     * the renewal has failed for long.
     */
    private static final int LATE_PART = 4;

    /** The bytes that WireGuard adds to a packet over IPv4: 20 of IPv4, 8 of UDP, 32 of its own. */
    static final int OVERHEAD_4 = 60;

    static final int OVERHEAD_6 = 80;

    private NodeChecks() {}

    /** The program that listens at a TCP port. */
    enum Holder {
        NOBODY,
        THIS_MANAGER,
        ANOTHER
    }

    /**
     * An interface of WireGuard and its port.
     *
     * @param bound whether any program has the UDP port
     */
    record Wire(String interfaceName, boolean exists, int port, boolean bound) {}

    /**
     * The path of a WireGuard interface's packets to a host.
     *
     * @param to the host that the packets go to
     * @param link the interface by which they leave
     */
    record Under(String interfaceName, int mtu, String link, int linkMtu, String to, boolean v6) {
        /** Returns the size of the largest packet that WireGuard sends for this interface, in bytes. */
        int largest() {
            return mtu + overhead();
        }

        int overhead() {
            return v6 ? OVERHEAD_6 : OVERHEAD_4;
        }
    }

    /**
     * The result of sending large packets that must not be fragmented.
     *
     * @param small whether small packets were answered; if not, nothing is known
     * @param told the largest packet that a router says it lets through; 0 if none says so
     */
    record Sent(boolean small, boolean large, int told) {}

    /**
     * @param apart how far the managers' clocks are from this machine's; null if that is not known
     * @param start the command that starts the node, which renews the certificate
     */
    static Finding certificate(Instant from, Instant until, Instant now, @Nullable Duration apart, String start) {
        if (now.isBefore(from)) {
            String found = "it is valid only from " + from + " on";
            if (apart == null) {
                return failed(
                        CERTIFICATE, found, "compare the clock here with the managers', and set the wrong one by NTP");
            }
            return apart.abs().compareTo(ManagerChecks.CLOCK_LIMIT) < 0
                    ? failed(
                            CERTIFICATE,
                            found + ", since the clock of who issued it was ahead",
                            "start the node, and it renews: " + start)
                    : failed(CERTIFICATE, found, "set the clock of this machine, with NTP");
        }
        if (now.isAfter(until.plus(CertificateRenewalPolicy.GRACE_PERIOD))) {
            return failed(
                    CERTIFICATE,
                    "it expired at " + until + ", too long ago to be renewed",
                    "an operator lets this node back in: fabric node renew NAME");
        }
        if (now.isAfter(until)) {
            return failed(CERTIFICATE, "it expired at " + until, "start the node, and it renews: " + start);
        }
        Duration left = Duration.between(now, until);
        String found = "valid until " + until;
        boolean late = left.compareTo(Duration.between(from, until).dividedBy(LATE_PART)) < 0;
        return late
                ? warning(
                        CERTIFICATE,
                        found + ", and should have been renewed",
                        "start the node, or mend what its log says: " + start)
                : ok(CERTIFICATE, found);
    }

    /** Checks a port of the manager on this machine. */
    static Finding listens(int port, String option, Holder holder) {
        return switch (holder) {
            case THIS_MANAGER -> ok("port", port + "/tcp is open");
            case NOBODY -> failed("port", "nobody listens at " + port + "/tcp", "start the manager: fabric server run");
            case ANOTHER ->
                failed(
                        "port",
                        port + "/tcp is taken, and this manager does not answer there",
                        "look who has it (ss -ltnp) and stop that, or: fabric server run " + option + " PORT");
        };
    }

    /** Checks a port of another manager. */
    static Finding reaches(String where, boolean open) {
        return open
                ? ok("port", "replication reaches " + where)
                : failed("port", "replication does not reach " + where, "start that manager, or let the port through");
    }

    /** @param start the command that starts the agent */
    static Finding wire(Wire wire, String start) {
        String port = wire.port() + "/udp";
        if (wire.exists() && wire.bound()) {
            return ok("port", wire.interfaceName() + " has " + port);
        }
        if (wire.bound()) {
            return failed(
                    "port",
                    "another program has " + port + ", and " + wire.interfaceName() + " is not there",
                    "stop that program (ss -lunp), then: " + start);
        }
        return failed(
                "port",
                wire.exists()
                        ? "nobody has " + port + ", though " + wire.interfaceName() + " is there"
                        : wire.interfaceName() + " is not there, and nobody has " + port,
                "start the node: " + start);
    }

    /** @param strays the fault if packets to other nodes do not go into the fabric; null if they do */
    static Finding way(String interfaceName, @Nullable String strays) {
        return strays == null
                ? ok("way", "packets to other nodes go into " + interfaceName)
                : failed("way", strays, "end that program, or take its rule away: ip rule del pref NUMBER");
    }

    /**
     * Reports a firewall's obstacle. A machine that lets in little may be its administrator's wish, so that is a
     * warning. A machine that does not forward although others rely on it is a failure.
     */
    static Finding firewall(FirewallConflicts.Conflict obstacle) {
        return obstacle.hook() == FirewallConflicts.Hook.INPUT
                ? warning("firewall", obstacle.summary(), obstacle.fixCommand())
                : failed("firewall", obstacle.summary(), obstacle.fixCommand());
    }

    /** Checks a port that a new node would use. */
    static Finding free(String port, String option, boolean taken) {
        return taken
                ? warning(
                        "port", port + " is taken by another program", "a node here needs " + option + " with another")
                : ok("port", port + " is free");
    }

    /** @param sent null if nothing was sent */
    static Finding mtu(Under under, @Nullable Sent sent) {
        String name = under.interfaceName();
        if (under.largest() > under.linkMtu()) {
            return failed(
                    "mtu",
                    name + " has " + under.mtu() + ", too much for " + under.linkMtu() + " of " + under.link(),
                    "ip link set dev " + name + " mtu " + (under.linkMtu() - OVERHEAD_6));
        }
        if (sent != null && sent.small() && !sent.large()) {
            String mend = sent.told() > 0
                    ? "ip link set dev " + under.link() + " mtu " + sent.told() + ", then start the node again"
                    : "lower the MTU of " + under.link() + ", then start the node again";
            return failed(
                    "mtu",
                    "packets of " + under.largest() + " bytes do not get to " + under.to() + ", smaller do",
                    mend);
        }
        String measured = sent == null || !sent.small() ? "" : ", and such packets get to " + under.to();
        return ok(
                "mtu",
                name + " has " + under.mtu() + ", which fits into " + under.linkMtu() + " of " + under.link()
                        + measured);
    }
}
