package io.wgfabric.core.internal.ipam;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.AddressStatus;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.ipam.PoolUsage;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.ipam.IpamCommands.AddPool;
import io.wgfabric.core.internal.ipam.IpamCommands.ReleaseAddress;
import io.wgfabric.core.internal.ipam.IpamCommands.RemovePool;
import io.wgfabric.core.internal.ipam.IpamCommands.ReserveAddress;
import io.wgfabric.core.internal.replica.RequestExecutor;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

/** Manages addresses through the commands of the state machine. */
public final class IpamService {
    private final RequestExecutor requests;

    public IpamService(RequestExecutor requests) {
        this.requests = requests;
    }

    public CompletionStage<PoolUsage> addPool(Actor actor, RequestId request, Prefix pool) {
        Objects.requireNonNull(pool, "pool");
        return requests.write(
                actor,
                request,
                () -> new AddPool(pool),
                view -> view.pool(pool)
                        .orElseThrow(() -> RequestExecutor.rejection(
                                ProblemType.INVALID, "pool " + pool + " was added, but has since been removed")));
    }

    public CompletionStage<List<PoolUsage>> removePool(Actor actor, RequestId request, Prefix pool) {
        Objects.requireNonNull(pool, "pool");
        return requests.write(actor, request, () -> new RemovePool(pool), FabricStateView::pools);
    }

    public CompletionStage<AddressStatus> reserve(Actor actor, RequestId request, Address address, NodeName name) {
        Objects.requireNonNull(address, "address");
        Objects.requireNonNull(name, "name");
        return requests.write(actor, request, () -> new ReserveAddress(address, name), view -> status(view, address));
    }

    public CompletionStage<AddressStatus> release(Actor actor, RequestId request, Address address) {
        Objects.requireNonNull(address, "address");
        return requests.write(actor, request, () -> new ReleaseAddress(address), view -> status(view, address));
    }

    private static AddressStatus status(FabricStateView view, Address address) {
        return view.address(address)
                .orElseThrow(() -> RequestExecutor.rejection(
                        ProblemType.INVALID, "address " + address + " is not an allocatable address of any pool"));
    }
}
