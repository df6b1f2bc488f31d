package io.wgfabric.manager.internal.rest;

import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.validated;

import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.DnsSettings;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.net.DnsName;
import io.wgfabric.api.net.DnsRecord;
import io.wgfabric.api.net.DnsUpstream;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.manager.client.model.DnsNameInfo;
import io.wgfabric.manager.client.model.DnsResponse;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.AddDnsRecordRequest;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.SetDomainRequest;
import io.wgfabric.manager.internal.rest.routing.AsyncRestResponder;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** REST endpoints for DNS records, the cluster domain and upstream servers. */
final class DnsResource {

    private final AsyncRestResponder support;

    DnsResource(AsyncRestResponder support) {
        this.support = support;
    }

    void list(RestExchange exchange) {
        boolean customOnly = exchange.booleanParam("custom-only");
        support.respondToRead(exchange, read -> toResponse(read.view(), customOnly, read.staleFlag()));
    }

    private static DnsResponse toResponse(FabricStateView view, boolean customOnly, @Nullable Boolean stale) {
        DnsSettings dns = view.cluster().map(Cluster::dns).orElse(DnsSettings.DEFAULT);
        List<DnsNameInfo> names = new ArrayList<>();
        view.nodes().stream()
                .filter(node -> !customOnly && node.isActive())
                .forEach(node -> node.usableAddresses().stream()
                        .map(address -> new DnsRecord(node.name(), address.toString()))
                        .forEach(record -> names.add(row(record, true))));
        dns.records().forEach(record -> names.add(row(record, false)));
        return new DnsResponse(dns.domain(), names, dns.upstreams(), stale);
    }

    private static DnsNameInfo row(DnsRecord record, boolean node) {
        return new DnsNameInfo(record.name(), record.type().text(), record.target(), node);
    }

    void add(RestExchange exchange) {
        AddDnsRecordRequest body = exchange.parseBody(AddDnsRecordRequest.class);
        String type = body.type();
        DnsRecord record = validated(() -> type == null
                ? new DnsRecord(body.name(), body.target())
                : DnsRecord.of(body.name(), DnsRecord.Type.parse(type), body.target()));
        submit(exchange, new Command.ChangeDns(null, List.of(record), List.of()));
    }

    void remove(RestExchange exchange) {
        DnsName name = validated(() -> new DnsName(exchange.pathParam("name")));
        submit(exchange, new Command.ChangeDns(null, List.of(), List.of(name)));
    }

    void setDomain(RestExchange exchange) {
        String domain = exchange.parseBody(SetDomainRequest.class).domain();
        submit(exchange, new Command.ChangeDns(domain, List.of(), List.of()));
    }

    void setUpstream(RestExchange exchange) {
        submit(exchange, new Command.SetDnsUpstream(exchange.parseBody(DnsUpstream.class)));
    }

    private void submit(RestExchange exchange, Command command) {
        support.respondToCommand(exchange, command, 200, view -> toResponse(view, false, null));
    }
}
