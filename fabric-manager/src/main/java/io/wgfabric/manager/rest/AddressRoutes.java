package io.wgfabric.manager.rest;

import io.wgfabric.api.Address;
import io.wgfabric.api.AddressStatus;
import io.wgfabric.api.Command;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.PoolUsage;
import io.wgfabric.api.Prefix;
import io.wgfabric.core.wire.AddressInfo;
import io.wgfabric.core.wire.ApiRequests.AddPoolRequest;
import io.wgfabric.core.wire.ApiRequests.ReserveAddressRequest;
import io.wgfabric.core.wire.Page;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The routes for address pools and their addresses. */
final class AddressRoutes {
    private static final int MAX_LIMIT = 1_000;

    private final Core core;
    private final Answers answers;

    AddressRoutes(Core core, Answers answers) {
        this.core = core;
        this.answers = answers;
    }

    /** Answers {@code GET /v1/ipam/pools}: the pools in the order in which they give addresses. */
    void pools(Exchange exchange) {
        answers.laterRead(exchange, answers.newest(), read -> {
            List<PoolUsage> pools = read.view().pools();
            return Answers.page(
                    exchange,
                    read,
                    IntStream.range(0, pools.size()).boxed(),
                    place -> String.format(Locale.ROOT, "%03d", place),
                    pools::get);
        });
    }

    /** Answers {@code GET /v1/ipam/addresses}: the addresses in use and those that came back. */
    void addresses(Exchange exchange) {
        int limit = Answers.number(exchange, "limit", MAX_LIMIT, 1, MAX_LIMIT);
        String text = exchange.queryParam("after");
        Address after = text == null ? null : parse(text, "?after= takes the last address of the part before");
        answers.laterRead(exchange, answers.newest(), read -> page(read, after, limit));
    }

    private static Page<AddressInfo> page(Answers.Read read, @Nullable Address after, int limit) {
        FabricView view = read.view();
        List<AddressStatus> found = view.addresses(after, limit + 1);
        List<AddressInfo> rows = found.stream()
                .limit(limit)
                .map(use -> AddressInfo.of(use, view))
                .toList();
        String next = found.size() > limit ? found.get(limit - 1).address().toString() : null;
        return new Page<>(rows, next, view.revision(), read.staleMark());
    }

    void addPool(Exchange exchange) {
        Prefix pool = Answers.body(exchange, AddPoolRequest.class).pool();
        if (pool == null) {
            throw Answers.invalid("field 'pool' is a prefix such as 10.81.0.0/16");
        }
        change(
                exchange,
                new Command.AddPool(pool),
                201,
                view -> view.pools().stream()
                        .filter(use -> use.pool().equals(pool))
                        .findFirst()
                        .orElseThrow(AddressRoutes::goneSince));
    }

    void reserve(Exchange exchange) {
        ReserveAddressRequest body = Answers.body(exchange, ReserveAddressRequest.class);
        Address address = body.address();
        NodeName name = body.name();
        if (address == null || name == null) {
            throw Answers.invalid("fields 'address' and 'name' say which address is kept for which node");
        }
        change(exchange, new Command.ReserveAddress(address, name), 201, view -> row(view, address));
    }

    void release(Exchange exchange) {
        Address address = parse(exchange.pathParam("address"), "an address looks like 10.80.0.9 or fd00::9");
        change(exchange, new Command.ReleaseAddress(address), 200, view -> row(view, address));
    }

    private void change(Exchange exchange, Command command, int status, Function<FabricView, Object> answer) {
        answers.later(
                exchange,
                core.fabric().submit(exchange.caller().actor(), Answers.requestId(exchange), command),
                status,
                outcome -> {
                    outcome.orThrow();
                    return answer.apply(core.fabric().view());
                });
    }

    private static AddressInfo row(FabricView view, Address address) {
        return view.address(address).map(use -> AddressInfo.of(use, view)).orElseThrow(AddressRoutes::goneSince);
    }

    /** Returns the error for an accepted command without an effect. It never occurs, since pools are never removed. */
    private static IllegalStateException goneSince() {
        return new IllegalStateException("an accepted command changed nothing");
    }

    private static Address parse(String text, String otherwise) {
        try {
            return Address.parse(text);
        } catch (IllegalArgumentException e) {
            throw Answers.invalid(otherwise);
        }
    }
}
