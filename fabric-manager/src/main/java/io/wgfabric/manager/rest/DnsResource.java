package io.wgfabric.manager.rest;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.net.DnsRecord;
import io.wgfabric.api.net.DnsSettings;
import io.wgfabric.api.node.Node;
import io.wgfabric.core.wire.ApiRequests.AddDnsRecordRequest;
import io.wgfabric.core.wire.ApiRequests.SetDomainRequest;
import io.wgfabric.core.wire.ApiResponses.DnsNameInfo;
import io.wgfabric.core.wire.ApiResponses.DnsResponse;
import io.wgfabric.manager.rest.routing.RestEndpointHelper;
import io.wgfabric.manager.rest.routing.RestExchange;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** REST endpoints for DNS records, the cluster domain and upstream servers. */
final class DnsResource {

    private final RestApiContext context;
    private final RestEndpointHelper support;

    DnsResource(RestApiContext context, RestEndpointHelper support) {
        this.context = context;
        this.support = support;
    }

    void list(RestExchange exchange) {
        support.respondToRead(exchange, support.readLatest(), read -> toResponse(read.view(), read.staleFlag()));
    }

    private static DnsResponse toResponse(FabricView view, @Nullable Boolean stale) {
        DnsSettings dns = view.cluster().map(Cluster::dns).orElse(DnsSettings.DEFAULT);
        List<DnsNameInfo> names = new ArrayList<>();
        view.nodes().stream()
                .filter(Node::isActive)
                .forEach(node -> node.addresses().stream()
                        .map(address -> new DnsRecord(node.name(), address.toString()))
                        .forEach(record -> names.add(row(record, true))));
        dns.records().forEach(record -> names.add(row(record, false)));
        return new DnsResponse(dns.domain(), names, dns.upstreams(), stale);
    }

    private static DnsNameInfo row(DnsRecord record, boolean node) {
        return new DnsNameInfo(record.name(), record.type(), record.target(), node);
    }

    void add(RestExchange exchange) {
        AddDnsRecordRequest body = RestEndpointHelper.parseBody(exchange, AddDnsRecordRequest.class);
        DnsRecord record;
        try {
            record = new DnsRecord(body.name(), body.target());
        } catch (IllegalArgumentException e) {
            throw RestEndpointHelper.invalid("field 'target' must be an IP address or a node name");
        }
        submit(exchange, new Command.ChangeDns(null, List.of(record), List.of()));
    }

    void remove(RestExchange exchange) {
        NodeName name;
        try {
            name = new NodeName(exchange.pathParam("name"));
        } catch (IllegalArgumentException e) {
            throw RestEndpointHelper.invalid(String.valueOf(e.getMessage()));
        }
        submit(exchange, new Command.ChangeDns(null, List.of(), List.of(name)));
    }

    void setDomain(RestExchange exchange) {
        submit(
                exchange,
                new Command.ChangeDns(
                        RestEndpointHelper.parseBody(exchange, SetDomainRequest.class)
                                .domain(),
                        List.of(),
                        List.of()));
    }

    void setUpstream(RestExchange exchange) {
        submit(exchange, new Command.SetUpstream(RestEndpointHelper.parseBody(exchange, DnsSettings.Upstream.class)));
    }

    private void submit(RestExchange exchange, Command command) {
        RequestId requestId = RestEndpointHelper.requestId(exchange);
        support.respondAsync(
                exchange, context.fabric().submit(exchange.caller().actor(), requestId, command), 200, outcome -> {
                    outcome.orThrow();
                    return toResponse(context.fabric().view(), null);
                });
    }
}
