package io.wgfabric.core.internal.dns;

import static io.wgfabric.core.internal.state.CommandDefinition.define;
import static io.wgfabric.core.internal.state.PermissionRequirement.admins;
import static io.wgfabric.core.internal.state.PermissionRequirement.operators;

import io.wgfabric.api.dns.DnsName;
import io.wgfabric.api.dns.DnsUpstream;
import io.wgfabric.api.internal.state.DnsRecord;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.state.AuditClass;
import io.wgfabric.core.internal.state.CommandDefinition;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The commands for DNS. */
public final class DnsCommands {
    public static final List<CommandDefinition<?>> DEFINITIONS = List.of(
            define("change-dns/1", ChangeDns.class)
                    .permission(c -> c.domain() == null ? operators("dns") : admins("dns"))
                    .noTags()
                    .tenantOfSubject()
                    .noPrecondition()
                    .audit(AuditClass.MAIN)
                    .handler(DnsHandler::change),
            define("set-dns-upstream/1", SetDnsUpstream.class)
                    .permission(_ -> admins("dns"))
                    .noTags()
                    .tenantOfSubject()
                    .noPrecondition()
                    .audit(AuditClass.MAIN)
                    .handler(DnsHandler::setUpstream));

    private DnsCommands() {}

    /**
     * Changes the cluster's DNS domain and custom DNS records.
     *
     * @param domain the new domain; null to leave it unchanged
     * @param add records to add; their names must not belong to a node
     * @param remove names whose records are deleted, before any are added
     */
    public record ChangeDns(@Nullable String domain, List<DnsRecord> add, List<DnsName> remove) implements Command {
        public ChangeDns {
            add = List.copyOf(add);
            remove = List.copyOf(remove);
        }
    }

    /** Sets the upstream DNS servers of a private domain. An empty server list removes the domain. */
    public record SetDnsUpstream(DnsUpstream upstream) implements Command {
        public SetDnsUpstream {
            Objects.requireNonNull(upstream);
        }
    }
}
