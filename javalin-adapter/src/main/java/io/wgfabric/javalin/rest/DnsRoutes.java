package io.wgfabric.javalin.rest;

import io.javalin.http.Context;
import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.Dns;
import io.wgfabric.api.DnsRecord;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.RequestId;
import io.wgfabric.core.wire.Bodies.NewDomain;
import io.wgfabric.core.wire.Bodies.NewRecord;
import io.wgfabric.core.wire.Replies.DnsAnswer;
import io.wgfabric.core.wire.Replies.NameRow;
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

    void list(Context ctx) {
        answers.laterRead(ctx, answers.newest(), read -> answer(read.view(), read.staleMark()));
    }

    private static DnsAnswer answer(FabricView view, @Nullable Boolean stale) {
        Dns dns = view.cluster().map(Cluster::dns).orElse(Dns.FIRST);
        List<NameRow> names = new ArrayList<>();
        view.nodes().stream()
                .filter(Node::isActive)
                .forEach(node -> node.addresses().stream()
                        .map(address -> new DnsRecord(node.name(), address.toString()))
                        .forEach(record -> names.add(row(record, true))));
        dns.records().forEach(record -> names.add(row(record, false)));
        return new DnsAnswer(dns.domain(), names, dns.upstreams(), stale);
    }

    private static NameRow row(DnsRecord record, boolean node) {
        return new NameRow(record.name(), record.type(), record.target(), node);
    }

    void add(Context ctx) {
        NewRecord body = Answers.body(ctx, NewRecord.class);
        DnsRecord record;
        try {
            record = new DnsRecord(body.name(), body.target());
        } catch (IllegalArgumentException e) {
            throw Answers.invalid("field 'target' is an address, or the name of a node");
        }
        change(ctx, new Command.ChangeDns(null, List.of(record), List.of()));
    }

    void remove(Context ctx) {
        NodeName name;
        try {
            name = new NodeName(ctx.pathParam("name"));
        } catch (IllegalArgumentException e) {
            throw Answers.invalid(String.valueOf(e.getMessage()));
        }
        change(ctx, new Command.ChangeDns(null, List.of(), List.of(name)));
    }

    void setDomain(Context ctx) {
        change(ctx, new Command.ChangeDns(Answers.body(ctx, NewDomain.class).domain(), List.of(), List.of()));
    }

    void setUpstream(Context ctx) {
        change(ctx, new Command.SetUpstream(Answers.body(ctx, Dns.Upstream.class)));
    }

    private void change(Context ctx, Command command) {
        RequestId request = Answers.requestId(ctx);
        answers.later(ctx, core.fabric().submit(Answers.caller(ctx).actor(), request, command), 200, outcome -> {
            outcome.orThrow();
            return answer(core.fabric().view(), null);
        });
    }
}
