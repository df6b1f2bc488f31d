package io.wgfabric.core.internal.ipam;

import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.AddressStatus;
import io.wgfabric.api.net.PoolUsage;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.Ipam;
import io.wgfabric.core.internal.ipam.IpamCommands.AddPool;
import io.wgfabric.core.internal.ipam.IpamCommands.ReleaseAddress;
import io.wgfabric.core.internal.ipam.IpamCommands.RemovePool;
import io.wgfabric.core.internal.ipam.IpamCommands.ReserveAddress;
import io.wgfabric.core.internal.replica.RequestExecutor;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/** Manages addresses through the commands of the state machine. */
public final class DefaultIpam implements Ipam {
    private final RequestExecutor requests;

    public DefaultIpam(RequestExecutor requests) {
        this.requests = requests;
    }

    @Override
    public CompletionStage<List<PoolUsage>> pools() {
        return requests.read(FabricStateView::pools);
    }

    @Override
    public CompletionStage<PoolUsage> addPool(Actor actor, RequestId request, Prefix pool) {
        Objects.requireNonNull(pool, "pool");
        return requests.write(
                actor,
                request,
                () -> new AddPool(pool),
                view -> view.pool(pool)
                        .orElseThrow(() -> RequestExecutor.rejection(
                                Reason.INVALID, "pool " + pool + " was added, but has since been removed")));
    }

    @Override
    public CompletionStage<List<PoolUsage>> removePool(Actor actor, RequestId request, Prefix pool) {
        Objects.requireNonNull(pool, "pool");
        return requests.write(actor, request, () -> new RemovePool(pool), FabricStateView::pools);
    }

    @Override
    public CompletionStage<List<AddressStatus>> leases() {
        return list(status -> status.node() != null);
    }

    @Override
    public CompletionStage<List<AddressStatus>> reservations() {
        return list(status -> status.reservedFor() != null);
    }

    private CompletionStage<List<AddressStatus>> list(Predicate<AddressStatus> filter) {
        return requests.read(view ->
                view.addresses(null, Integer.MAX_VALUE).stream().filter(filter).toList());
    }

    @Override
    public CompletionStage<AddressStatus> status(Address address) {
        Objects.requireNonNull(address, "address");
        return requests.read(view -> status(view, address));
    }

    @Override
    public CompletionStage<AddressStatus> reserve(Actor actor, RequestId request, Address address, NodeName name) {
        Objects.requireNonNull(address, "address");
        Objects.requireNonNull(name, "name");
        return requests.write(
                actor, request, () -> new ReserveAddress(address, name), view -> status(view, address));
    }

    @Override
    public CompletionStage<AddressStatus> release(Actor actor, RequestId request, Address address) {
        Objects.requireNonNull(address, "address");
        return requests.write(actor, request, () -> new ReleaseAddress(address), view -> status(view, address));
    }

    private static AddressStatus status(FabricStateView view, Address address) {
        return view.address(address)
                .orElseThrow(() -> RequestExecutor.rejection(
                        Reason.INVALID, "address " + address + " is not an allocatable address of any pool"));
    }
}
