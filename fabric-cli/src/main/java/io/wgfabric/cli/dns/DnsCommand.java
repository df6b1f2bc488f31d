package io.wgfabric.cli.dns;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.dns.DnsApi.DnsNameInfo;
import io.wgfabric.api.dns.DnsName;
import io.wgfabric.api.dns.DnsUpstream;
import io.wgfabric.api.internal.state.DnsRecord;
import io.wgfabric.api.internal.state.DnsRecordType;
import io.wgfabric.api.services.ServiceInfo;
import io.wgfabric.cli.nodes.NodeCommand;
import io.wgfabric.cli.output.TableCellFormatter;
import io.wgfabric.cli.output.TextTable;
import io.wgfabric.cli.support.AbstractApiCommand;
import io.wgfabric.cli.support.LazySubcommands;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code fabric dns}, which manages the cluster's DNS names. */
@Command(
        name = "dns",
        description = "Manage DNS records, the cluster domain and upstream DNS servers.",
        footer = {"  fabric dns list", "  fabric dns add db A 10.120.0.9"})
@LazySubcommands({
    DnsCommand.ListCommand.class,
    DnsCommand.AddCommand.class,
    DnsCommand.RemoveCommand.class,
    DnsCommand.DomainCommand.class,
    DnsCommand.UpstreamCommand.class
})
public final class DnsCommand {

    @Command(name = "list", aliases = "ls", description = "List all DNS names.", footer = "  fabric dns list -o json")
    static final class ListCommand extends AbstractApiCommand {
        @Override
        protected void run() throws IOException {
            printer.print(client.api().dns().get(), dns -> {
                TextTable table = new TextTable("NAME", "TYPE", "TARGET", "SOURCE");
                for (DnsNameInfo row : TableCellFormatter.sortedByName(dns.names(), DnsNameInfo::name)) {
                    table.row(
                            row.name() + "." + dns.domain(), row.type(), row.target(), row.node() ? "node" : "record");
                }
                for (ServiceInfo service : dns.services()) {
                    String replicas = service.replicas().isEmpty()
                            ? "no healthy replica"
                            : TableCellFormatter.join(service.replicas());
                    table.row(service.name() + "." + dns.domain(), "A, AAAA", replicas, "service");
                }
                for (DnsUpstream upstream : dns.upstreams()) {
                    table.row(upstream.domain(), "NS", TableCellFormatter.join(upstream.servers()), "upstream");
                }
                return table.toString();
            });
        }
    }

    @Command(
            name = "add",
            description = "Add a DNS record. Its name must differ from those of all nodes and services.",
            footer = {
                "  fabric dns add db A 10.120.0.9",
                "  fabric dns add www CNAME web-1",
                "  fabric dns add '*.apps' CNAME web-1",
                "  fabric dns add _ldap._tcp SRV 10 5 389 db-1",
                "  fabric dns add info TXT 'owner=platform team'"
            })
    static final class AddCommand extends AbstractApiCommand {
        @Parameters(
                index = "0",
                paramLabel = "NAME",
                description = "Record name without the domain, e.g. db or *.apps.")
        private String name = "";

        @Parameters(index = "1", paramLabel = "TYPE", description = "Record type: A, AAAA, CNAME, SRV or TXT.")
        private String type = "";

        @Parameters(
                index = "2..*",
                arity = "1..*",
                paramLabel = "TARGET",
                description =
                        "IP address; name of a node or service (CNAME); priority, weight, port and the name of a node, service or address record (SRV); or text (TXT).")
        private List<String> target = List.of();

        @Override
        protected void run() throws IOException {
            DnsRecord record = DnsRecord.of(new DnsName(name), DnsRecordType.parse(type), String.join(" ", target));
            printer.print(
                    client.api().dns().addRecord(record.name().text(), record.target()),
                    dns -> name + "." + dns.domain() + " resolves to " + record.target() + " on all nodes.\n");
        }
    }

    @Command(
            name = "remove",
            aliases = "rm",
            description = "Remove all DNS records with the given name.",
            footer = "  fabric dns remove db")
    static final class RemoveCommand extends AbstractApiCommand {
        @Parameters(paramLabel = "NAME", description = "Record name without the domain, e.g. db.")
        private String name = "";

        @Override
        protected void run() throws IOException {
            printer.print(
                    client.api().dns().removeRecords(name), dns -> "Removed " + name + "." + dns.domain() + ".\n");
        }
    }

    @Command(
            name = "domain",
            description = "Show or set the cluster's DNS domain.",
            footer = {"  fabric dns domain", "  fabric dns domain corp.example"})
    static final class DomainCommand extends AbstractApiCommand {
        @Parameters(
                arity = "0..1",
                paramLabel = "DOMAIN",
                description = "New domain, e.g. corp.example. Omit it to show the current one.")
        private @Nullable String domain;

        @Override
        protected void run() throws IOException {
            Fabric api = client.api();
            printer.print(domain == null ? api.dns().get() : api.dns().setDomain(domain), dns -> dns.domain() + "\n");
        }
    }

    @Command(
            name = "upstream",
            description = "Forward DNS queries for a private domain to specific servers (split DNS).",
            footer = {
                "  fabric dns upstream corp.example 10.3.1.53 10.3.1.54:5353",
                "  fabric dns upstream corp.example none"
            })
    static final class UpstreamCommand extends AbstractApiCommand {
        @Parameters(index = "0", paramLabel = "DOMAIN", description = "Private domain, e.g. corp.example.")
        private String domain = "";

        @Parameters(
                index = "1..*",
                arity = "1..*",
                paramLabel = "SERVER",
                description =
                        "Up to three DNS servers as ADDRESS[:PORT], or 'none' to stop forwarding. Default port: 53.")
        private List<String> servers = List.of();

        @Override
        protected void run() throws IOException {
            String[] chosen = NodeCommand.noneToEmpty(servers).toArray(String[]::new);
            String message = chosen.length == 0
                    ? "Each node now uses its own default DNS servers to resolve " + domain + ".\n"
                    : "Nodes now resolve " + domain + " through " + String.join(", ", servers) + ".\n";
            printer.print(client.api().dns().setUpstream(domain, chosen), dns -> message);
        }
    }
}
