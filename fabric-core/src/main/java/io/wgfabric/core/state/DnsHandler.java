package io.wgfabric.core.state;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.Command.ChangeDns;
import io.wgfabric.api.Event;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.common.Limits;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.net.DnsRecord;
import io.wgfabric.api.net.DnsSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Handles the commands that change DNS settings. A custom record and a node can never have the same name. */
final class DnsHandler {
    private static final String SUBJECT = "dns";

    private DnsHandler() {}

    static CommandHandlerResult change(StateTransaction tx, ChangeDns command) {
        Cluster cluster = tx.cluster;
        if (cluster == null) {
            throw new IllegalStateException(
                    "cluster is not bootstrapped; the permission check should have rejected this command");
        }
        List<DnsRecord> records = new ArrayList<>(cluster.dns().records());
        for (NodeName name : command.remove()) {
            if (!records.removeIf(record -> record.name().equals(name))) {
                return CommandHandlerResult.rejected(
                        SUBJECT, Reason.INVALID, "DNS record %s not found; see 'fabric dns list'", name);
            }
        }
        for (DnsRecord record : command.add()) {
            NodeId holder = tx.ownerOf(record.name());
            if (holder != null) {
                return CommandHandlerResult.rejected(
                        SUBJECT, Reason.NAME_TAKEN, "the name %s belongs to node %s", record.name(), holder);
            }
            if (record.address() == null && tx.ownerOf(new NodeName(record.target())) == null) {
                return CommandHandlerResult.rejected(
                        SUBJECT,
                        Reason.NODE_UNKNOWN,
                        "no node named %s exists; see 'fabric node list'",
                        record.target());
            }
            if (!records.contains(record)) {
                records.add(record);
            }
        }
        if (records.size() > Limits.MAX_DNS_RECORDS) {
            return CommandHandlerResult.rejected(
                    SUBJECT,
                    Reason.LIMIT_REACHED,
                    "the cluster has reached its limit of %s DNS records",
                    Limits.MAX_DNS_RECORDS);
        }
        DnsSettings dns;
        try {
            dns = new DnsSettings(
                    command.domain() == null ? cluster.dns().domain() : command.domain(),
                    records,
                    cluster.dns().upstreams());
        } catch (IllegalArgumentException e) {
            return CommandHandlerResult.rejected(SUBJECT, Reason.INVALID, DnsSettings.INVALID_DOMAIN);
        }
        tx.cluster = cluster.withDns(dns);
        tx.events.add(new Event.DnsChanged(dns));
        return CommandHandlerResult.accepted(
                SUBJECT,
                "added %s, removed %s%s",
                command.add(),
                command.remove(),
                command.domain() == null ? "" : ", domain " + command.domain());
    }

    static CommandHandlerResult setUpstream(StateTransaction tx, Command.SetUpstream command) {
        Cluster cluster = Objects.requireNonNull(
                tx.cluster, "cluster is not bootstrapped; the permission check should have rejected this command");
        DnsSettings dns = cluster.dns().withUpstream(command.upstream());
        if (dns.upstreams().size() > Limits.MAX_DNS_UPSTREAMS) {
            return CommandHandlerResult.rejected(
                    SUBJECT,
                    Reason.LIMIT_REACHED,
                    "the cluster has reached its limit of %s private domains; see 'fabric dns list'",
                    Limits.MAX_DNS_UPSTREAMS);
        }
        tx.cluster = cluster.withDns(dns);
        tx.events.add(new Event.DnsChanged(dns));
        return CommandHandlerResult.accepted(
                SUBJECT,
                "%s at %s",
                command.upstream().domain(),
                command.upstream().servers());
    }

    /** Returns whether a custom record has this name, which makes it unavailable to nodes. */
    static boolean hasRecord(StateTransaction tx, NodeName name) {
        return tx.cluster != null
                && tx.cluster.dns().records().stream()
                        .anyMatch(record -> record.name().equals(name));
    }
}
