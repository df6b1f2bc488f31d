package io.wgfabric.core.internal.dns;

import static io.wgfabric.core.internal.state.CommandHandlerResult.accepted;
import static io.wgfabric.core.internal.state.CommandHandlerResult.rejected;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.dns.DnsName;
import io.wgfabric.api.dns.DnsUpstream;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.DnsRecord;
import io.wgfabric.api.internal.state.DnsSettings;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.dns.DnsCommands.ChangeDns;
import io.wgfabric.core.internal.dns.DnsCommands.SetDnsUpstream;
import io.wgfabric.core.internal.membership.NameGuard;
import io.wgfabric.core.internal.state.CommandHandlerResult;
import io.wgfabric.core.internal.state.StateTransaction;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Handles the commands that change DNS settings. A name belongs to only one of a node, a service and custom records.
 */
public final class DnsHandler {
    private static final String SUBJECT = "dns";

    private DnsHandler() {}

    static CommandHandlerResult change(StateTransaction tx, ChangeDns command) {
        Cluster cluster = tx.requireCluster();
        List<DnsRecord> records = new ArrayList<>(cluster.dns().records());
        for (DnsName name : command.remove()) {
            if (!records.removeIf(record -> record.name().equals(name))) {
                return rejected(SUBJECT, ProblemType.INVALID, MessageCode.DNS_RECORD_NOT_FOUND, name);
            }
        }
        for (DnsRecord record : command.add()) {
            CommandHandlerResult unavailable = record.name()
                    .asNodeName()
                    .map(name -> cluster.dns().services().containsKey(name)
                            ? rejected(SUBJECT, ProblemType.NAME_TAKEN, MessageCode.NAME_USED_BY_SERVICE, name)
                            : validateName(tx, SUBJECT, name))
                    .orElse(null);
            if (unavailable != null) {
                return unavailable;
            }
            NodeName host = record.host().orElse(null);
            if (host != null
                    && tx.ownerOf(host) == null
                    && !cluster.dns().services().containsKey(host)
                    && !record.refersToAddressIn(records)) {
                return rejected(SUBJECT, ProblemType.NODE_UNKNOWN, MessageCode.DNS_TARGET_NOT_FOUND, host);
            }
            if (!records.contains(record)) {
                records.add(record);
            }
        }
        Stream<NodeName> targets = command.add().stream().flatMap(record -> record.host().stream());
        CommandHandlerResult unapproved = NameGuard.validateReferences(tx, SUBJECT, targets);
        if (unapproved != null) {
            return unapproved;
        }
        if (records.size() > ClusterLimits.MAX_DNS_RECORDS) {
            return rejected(
                    SUBJECT,
                    ProblemType.LIMIT_REACHED,
                    MessageCode.DNS_RECORD_LIMIT_REACHED,
                    ClusterLimits.MAX_DNS_RECORDS);
        }
        int length = records.stream()
                .mapToInt(record ->
                        record.name().text().length() + record.target().length())
                .sum();
        if (length > ClusterLimits.MAX_DNS_CHARACTERS) {
            return rejected(
                    SUBJECT,
                    ProblemType.LIMIT_REACHED,
                    MessageCode.DNS_RECORDS_TOO_LONG,
                    ClusterLimits.MAX_DNS_CHARACTERS);
        }
        String domain = command.domain() == null ? cluster.dns().domain() : command.domain();
        DnsSettings dns;
        try {
            dns = new DnsSettings(
                    domain, records, cluster.dns().upstreams(), cluster.dns().services());
        } catch (IllegalArgumentException e) {
            return rejected(SUBJECT, ProblemType.INVALID, MessageCode.DNS_DOMAIN_INVALID);
        }
        CommandHandlerResult reserved = command.domain() == null ? null : validateDomain(domain);
        if (reserved != null) {
            return reserved;
        }
        return store(tx, dns);
    }

    static CommandHandlerResult setUpstream(StateTransaction tx, SetDnsUpstream command) {
        Cluster cluster = tx.requireCluster();
        DnsUpstream upstream = command.upstream();
        CommandHandlerResult reserved = upstream.servers().isEmpty() ? null : validateDomain(upstream.domain());
        if (reserved != null) {
            return reserved;
        }
        DnsSettings dns = cluster.dns().withUpstream(upstream);
        if (dns.upstreams().size() > ClusterLimits.MAX_DNS_UPSTREAMS) {
            return rejected(
                    SUBJECT,
                    ProblemType.LIMIT_REACHED,
                    MessageCode.DNS_UPSTREAM_LIMIT_REACHED,
                    ClusterLimits.MAX_DNS_UPSTREAMS);
        }
        return store(tx, dns);
    }

    private static CommandHandlerResult store(StateTransaction tx, DnsSettings dns) {
        String tenant =
                dns.subdomains().filter(tx.tenants::containsKey).findFirst().orElse(null);
        if (tenant != null) {
            return rejected(SUBJECT, ProblemType.NAME_TAKEN, MessageCode.TENANT_SUBDOMAIN_IN_USE, tenant);
        }
        tx.cluster = tx.requireCluster().withDns(dns);
        tx.events.add(new Event.DnsChanged(dns));
        return accepted(SUBJECT);
    }

    /** Returns a rejection if a name is reserved or belongs to a node. */
    public static @Nullable CommandHandlerResult validateName(StateTransaction tx, Object subject, NodeName name) {
        CommandHandlerResult reserved = NameGuard.validateNotReserved(subject, name);
        NodeId holder = tx.ownerOf(name);
        return reserved != null || holder == null
                ? reserved
                : rejected(subject, ProblemType.NAME_TAKEN, MessageCode.DNS_NAME_BELONGS_TO_NODE, name, holder);
    }

    private static @Nullable CommandHandlerResult validateDomain(String domain) {
        return DnsSettings.reservedDomainError(domain)
                .map(error -> rejected(SUBJECT, ProblemType.INVALID, error))
                .orElse(null);
    }
}
