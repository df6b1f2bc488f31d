package io.wgfabric.core.state;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.Command.ChangeDns;
import io.wgfabric.api.DnsRecord;
import io.wgfabric.api.DnsSettings;
import io.wgfabric.api.Event;
import io.wgfabric.api.Limits;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Rejection.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** The rules for names that no node has by itself. No name means a node and a record at once. */
final class DnsRules {
    private static final String SUBJECT = "dns";

    private DnsRules() {}

    static Verdict change(Draft draft, ChangeDns command) {
        Cluster cluster = draft.cluster;
        if (cluster == null) {
            throw new IllegalStateException("permissions ask for a cluster first");
        }
        List<DnsRecord> records = new ArrayList<>(cluster.dns().records());
        for (NodeName name : command.remove()) {
            if (!records.removeIf(record -> record.name().equals(name))) {
                return Verdict.refused(
                        SUBJECT, Reason.INVALID, "no record is named " + name + "; see 'fabric dns list'");
            }
        }
        for (DnsRecord record : command.add()) {
            NodeId holder = draft.holderOf(record.name());
            if (holder != null) {
                return Verdict.refused(
                        SUBJECT, Reason.NAME_TAKEN, "the name " + record.name() + " belongs to node " + holder);
            }
            if (record.address() == null && draft.holderOf(new NodeName(record.target())) == null) {
                return Verdict.refused(
                        SUBJECT,
                        Reason.NODE_UNKNOWN,
                        "no node is named " + record.target() + "; see 'fabric node list'");
            }
            if (!records.contains(record)) {
                records.add(record);
            }
        }
        if (records.size() > Limits.MAX_DNS_RECORDS) {
            return Verdict.refused(
                    SUBJECT, Reason.LIMIT_REACHED, "the cluster has " + Limits.MAX_DNS_RECORDS + " records, its limit");
        }
        DnsSettings dns;
        try {
            dns = new DnsSettings(
                    command.domain() == null ? cluster.dns().domain() : command.domain(),
                    records,
                    cluster.dns().upstreams());
        } catch (IllegalArgumentException e) {
            return Verdict.refused(SUBJECT, Reason.INVALID, String.valueOf(e.getMessage()));
        }
        draft.cluster = cluster.withDns(dns);
        draft.events.add(new Event.DnsChanged(dns));
        return Verdict.accepted(
                SUBJECT,
                "added " + command.add() + ", removed " + command.remove()
                        + (command.domain() == null ? "" : ", domain " + command.domain()));
    }

    static Verdict setUpstream(Draft draft, Command.SetUpstream command) {
        Cluster cluster = Objects.requireNonNull(draft.cluster, "permissions ask for a cluster first");
        DnsSettings dns = cluster.dns().withUpstream(command.upstream());
        if (dns.upstreams().size() > Limits.MAX_DNS_UPSTREAMS) {
            return Verdict.refused(
                    SUBJECT,
                    Reason.LIMIT_REACHED,
                    "the cluster has " + Limits.MAX_DNS_UPSTREAMS
                            + " private domains, its limit; see 'fabric dns list'");
        }
        draft.cluster = cluster.withDns(dns);
        draft.events.add(new Event.DnsChanged(dns));
        return Verdict.accepted(
                SUBJECT,
                command.upstream().domain() + " at " + command.upstream().servers());
    }

    /** Whether a record has this name, so that no node can. */
    static boolean isTaken(Draft draft, NodeName name) {
        return draft.cluster != null
                && draft.cluster.dns().records().stream()
                        .anyMatch(record -> record.name().equals(name));
    }
}
