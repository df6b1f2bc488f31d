package io.wgfabric.manager.internal.ipam;

import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ADMIN;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.MANAGER;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.OPERATOR;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.VIEWER;
import static io.wgfabric.manager.internal.rest.routing.ApiParameter.path;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.DELETE;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.GET;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.POST;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.route;
import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.invalid;

import io.wgfabric.api.internal.state.AddressStatus;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.ipam.AddressAllocationInfo;
import io.wgfabric.api.ipam.PoolUsage;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.client.internal.ipam.IpamMessages.AddPoolRequest;
import io.wgfabric.client.internal.ipam.IpamMessages.ReserveAddressRequest;
import io.wgfabric.core.internal.ipam.IpamCommands.AddPool;
import io.wgfabric.core.internal.ipam.IpamCommands.ReleaseAddress;
import io.wgfabric.core.internal.ipam.IpamCommands.RemovePool;
import io.wgfabric.core.internal.ipam.IpamCommands.ReserveAddress;
import io.wgfabric.manager.internal.context.RestApiDependencies;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.ApiTag;
import io.wgfabric.manager.internal.rest.routing.Page;
import io.wgfabric.manager.internal.rest.routing.ReadResult;
import io.wgfabric.manager.internal.rest.routing.RestBody;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** REST endpoints for address pools, leases and reservations. */
public final class IpAddressResource {
    private static final int MAX_LIMIT = 1_000;

    private final RestApiDependencies context;

    public IpAddressResource(RestApiDependencies context) {
        this.context = context;
    }

    public List<ApiRoute> routes() {
        return List.of(
                route(GET, "/v1/ipam/pools", this::listPools, VIEWER, MANAGER)
                        .named(ApiTag.IPAM, "listPools")
                        .describedAs("Lists the address pools with their usage.")
                        .returnsPage(PoolUsage.class),
                route(POST, "/v1/ipam/pools", this::addPool, ADMIN)
                        .named(ApiTag.IPAM, "addPool")
                        .describedAs("Adds a pool from which nodes get their overlay addresses.")
                        .accepts(AddPoolRequest.class)
                        .returns(201, PoolUsage.class),
                route(DELETE, "/v1/ipam/pools/{network}/{length}", this::removePool, ADMIN, MANAGER)
                        .named(ApiTag.IPAM, "removePool")
                        .describedAs("Removes a pool in which no address is leased or reserved.")
                        .parameter(path("network", Address.class, "Network address of the pool."))
                        .parameter(path("length", int.class, "Prefix length of the pool.")),
                route(GET, "/v1/ipam/addresses", this::listAddresses, VIEWER, MANAGER)
                        .named(ApiTag.IPAM, "listAddresses")
                        .describedAs("Lists the addresses that are leased, reserved or in cooldown (recently"
                                + " released and not yet reusable), in ascending order.")
                        .returnsPage(AddressAllocationInfo.class),
                route(POST, "/v1/ipam/reservations", this::reserve, OPERATOR, MANAGER)
                        .named(ApiTag.IPAM, "reserveAddress")
                        .describedAs("Reserves an address for a node name.")
                        .accepts(ReserveAddressRequest.class)
                        .returns(201, AddressAllocationInfo.class),
                route(DELETE, "/v1/ipam/addresses/{address}", this::release, OPERATOR, MANAGER)
                        .named(ApiTag.IPAM, "releaseAddress")
                        .describedAs("Frees an IP address that is reserved or still waiting to be reused.")
                        .parameter(path("address", Address.class, "Overlay address to release."))
                        .returns(AddressAllocationInfo.class));
    }

    private Page<PoolUsage> listPools(RestExchange exchange) {
        ReadResult read = exchange.read();
        List<PoolUsage> pools = read.view().pools();
        Stream<Integer> indexes = IntStream.range(0, pools.size()).boxed();
        return exchange.page(read, indexes, index -> String.format(Locale.ROOT, "%03d", index), pools::get);
    }

    private Page<AddressAllocationInfo> listAddresses(RestExchange exchange) {
        int limit = exchange.numberParam("limit", MAX_LIMIT, 1, MAX_LIMIT);
        String text = exchange.queryParam("after");
        Address after = text == null
                ? null
                : parse(text, "query parameter 'after' must be the last address of the previous page");
        return page(exchange.read(), after, limit);
    }

    private static Page<AddressAllocationInfo> page(ReadResult read, @Nullable Address after, int limit) {
        FabricStateView view = read.view();
        List<AddressStatus> uses = view.addresses(after, limit + 1);
        List<AddressAllocationInfo> rows =
                uses.stream().limit(limit).map(use -> row(use, view)).toList();
        String next = uses.size() > limit ? uses.get(limit - 1).address().toString() : null;
        return new Page<>(rows, next, view.revision(), read.staleFlag());
    }

    private PoolUsage addPool(RestExchange exchange) {
        Prefix pool = exchange.parseBody(AddPoolRequest.class).pool();
        exchange.call().submit(new AddPool(pool));
        return context.fabric()
                .view()
                .pool(pool)
                .orElseThrow(() -> invalid("pool " + pool + " was added, but has since been removed"));
    }

    private RestBody removePool(RestExchange exchange) {
        Prefix pool;
        try {
            pool = Prefix.parse(exchange.pathParam("network") + "/" + exchange.pathParam("length"));
        } catch (IllegalArgumentException e) {
            throw invalid("invalid pool: expected a CIDR such as 10.81.0.0/16");
        }
        exchange.call().submit(new RemovePool(pool));
        return RestBody.NO_CONTENT;
    }

    private AddressAllocationInfo reserve(RestExchange exchange) {
        ReserveAddressRequest body = exchange.parseBody(ReserveAddressRequest.class);
        exchange.call().submit(new ReserveAddress(body.address(), body.name()));
        return describe(body.address());
    }

    private AddressAllocationInfo release(RestExchange exchange) {
        Address address = pathAddress(exchange);
        exchange.call().submit(new ReleaseAddress(address));
        return describe(address);
    }

    public static Address pathAddress(RestExchange exchange) {
        return parse(
                exchange.pathParam("address"), "invalid IP address: expected a value such as 10.80.0.9 or fd00::9");
    }

    private AddressAllocationInfo describe(Address address) {
        FabricStateView view = context.fabric().view();
        return view.address(address)
                .map(status -> row(status, view))
                .orElseThrow(() -> invalid("address " + address + " is not an allocatable address of any pool"));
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
                usage.state(),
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
