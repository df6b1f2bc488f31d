package io.wgfabric.manager.internal.rest;

import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.invalid;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.AddressStatus;
import io.wgfabric.api.net.PoolUsage;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.manager.client.model.AddressAllocationInfo;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.AddPoolRequest;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.ReserveAddressRequest;
import io.wgfabric.manager.internal.rest.messages.Page;
import io.wgfabric.manager.internal.rest.routing.AsyncRestResponder;
import io.wgfabric.manager.internal.rest.routing.ProblemDetailsException;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** REST endpoints for address pools, leases and reservations. */
final class IpAddressResource {
    private static final int MAX_LIMIT = 1_000;

    private final AsyncRestResponder support;

    IpAddressResource(AsyncRestResponder support) {
        this.support = support;
    }

    void listPools(RestExchange exchange) {
        support.respondToRead(exchange, read -> {
            List<PoolUsage> pools = read.view().pools();
            Stream<Integer> indexes = IntStream.range(0, pools.size()).boxed();
            return exchange.page(read, indexes, index -> String.format(Locale.ROOT, "%03d", index), pools::get);
        });
    }

    void listAddresses(RestExchange exchange) {
        int limit = exchange.numberParam("limit", MAX_LIMIT, 1, MAX_LIMIT);
        String text = exchange.queryParam("after");
        Address after = text == null
                ? null
                : parse(text, "query parameter 'after' must be the last address of the previous page");
        support.respondToRead(exchange, read -> page(read, after, limit));
    }

    private static Page<AddressAllocationInfo> page(
            AsyncRestResponder.ReadResult read, @Nullable Address after, int limit) {
        FabricStateView view = read.view();
        List<AddressStatus> uses = view.addresses(after, limit + 1);
        List<AddressAllocationInfo> rows =
                uses.stream().limit(limit).map(use -> row(use, view)).toList();
        String next = uses.size() > limit ? uses.get(limit - 1).address().toString() : null;
        return new Page<>(rows, next, view.revision(), read.staleFlag());
    }

    void addPool(RestExchange exchange) {
        Prefix pool = exchange.parseBody(AddPoolRequest.class).pool();
        support.respondToCommand(
                exchange,
                new Command.AddPool(pool),
                201,
                view -> view.pool(pool).orElseThrow(IpAddressResource::poolRemoved));
    }

    void removePool(RestExchange exchange) {
        Prefix pool;
        try {
            pool = Prefix.parse(exchange.pathParam("network") + "/" + exchange.pathParam("length"));
        } catch (IllegalArgumentException e) {
            throw invalid("invalid pool: expected a CIDR such as 10.81.0.0/16");
        }
        support.respondNoContent(
                exchange, support.submit(exchange, new Command.RemovePool(pool)).thenApply(CommandOutcome::orThrow));
    }

    void reserve(RestExchange exchange) {
        ReserveAddressRequest body = exchange.parseBody(ReserveAddressRequest.class);
        Address address = body.address();
        NodeName name = body.name();
        support.respondToCommand(exchange, new Command.ReserveAddress(address, name), 201, view -> row(view, address));
    }

    void release(RestExchange exchange) {
        Address address = pathAddress(exchange);
        support.respondToCommand(exchange, new Command.ReleaseAddress(address), 200, view -> row(view, address));
    }

    static Address pathAddress(RestExchange exchange) {
        return parse(
                exchange.pathParam("address"), "invalid IP address: expected a value such as 10.80.0.9 or fd00::9");
    }

    private static AddressAllocationInfo row(FabricStateView view, Address address) {
        return view.address(address).map(use -> row(use, view)).orElseThrow(IpAddressResource::poolRemoved);
    }

    private static ProblemDetailsException poolRemoved() {
        return invalid("the request was applied, but the pool has since been removed");
    }

    private static Address parse(String text, String errorMessage) {
        try {
            return Address.parse(text);
        } catch (IllegalArgumentException e) {
            throw invalid(errorMessage);
        }
    }

    private static AddressAllocationInfo row(AddressStatus usage, FabricStateView view) {
        return new AddressAllocationInfo(
                usage.address(),
                usage.state().text(),
                usage.node(),
                Optional.ofNullable(usage.node())
                        .flatMap(view::node)
                        .map(Node::name)
                        .orElse(null),
                usage.reservedFor(),
                usage.token(),
                usage.usableFrom());
    }
}
