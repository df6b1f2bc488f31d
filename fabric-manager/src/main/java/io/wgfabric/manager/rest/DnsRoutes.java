package io.wgfabric.manager.rest;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.DnsRecord;
import io.wgfabric.api.DnsSettings;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.RequestId;
import io.wgfabric.core.wire.ApiRequests.AddDnsRecordRequest;
import io.wgfabric.core.wire.ApiRequests.SetDomainRequest;
import io.wgfabric.core.wire.ApiResponses.DnsNameInfo;
import io.wgfabric.core.wire.ApiResponses.DnsResponse;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The routes for the names by which nodes are found. */
final class DnsRoutes {

    private final Core core;
    private final Answers answers;

    DnsRoutes(Core core, Answers answers) {
        this.core = core;
        this.answers = answers;
    }

    void list(Exchange exchange) {
        answers.laterRead(exchange, answers.newest(), read -> answer(read.view(), read.staleMark()));
    }

    private static DnsResponse answer(FabricView view, @Nullable Boolean stale) {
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

    void add(Exchange exchange) {
        AddDnsRecordRequest body = Answers.body(exchange, AddDnsRecordRequest.class);
        DnsRecord record;
        try {
            record = new DnsRecord(body.name(), body.target());
        } catch (IllegalArgumentException e) {
            throw Answers.invalid("field 'target' is an address, or the name of a node");
        }
        change(exchange, new Command.ChangeDns(null, List.of(record), List.of()));
    }

    void remove(Exchange exchange) {
        NodeName name;
        try {
            name = new NodeName(exchange.pathParam("name"));
        } catch (IllegalArgumentException e) {
            throw Answers.invalid(String.valueOf(e.getMessage()));
        }
        change(exchange, new Command.ChangeDns(null, List.of(), List.of(name)));
    }

    void setDomain(Exchange exchange) {
        change(
                exchange,
                new Command.ChangeDns(
                        Answers.body(exchange, SetDomainRequest.class).domain(), List.of(), List.of()));
    }

    void setUpstream(Exchange exchange) {
        change(exchange, new Command.SetUpstream(Answers.body(exchange, DnsSettings.Upstream.class)));
    }

    private void change(Exchange exchange, Command command) {
        RequestId request = Answers.requestId(exchange);
        answers.later(exchange, core.fabric().submit(exchange.caller().actor(), request, command), 200, outcome -> {
            outcome.orThrow();
            return answer(core.fabric().view(), null);
        });
    }
}
