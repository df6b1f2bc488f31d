package io.wgfabric.manager.internal.server;

import io.wgfabric.agent.internal.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.internal.wireguard.WireGuardBackend;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** A fake WireGuard backend that counts calls. Real interfaces need privileges that tests lack. */
public final class CountingBackend implements WireGuardBackend {
    public final AtomicInteger changes = new AtomicInteger();
    public final AtomicInteger tearDowns = new AtomicInteger();

    @Override
    public ObservedWireGuardState read() {
        return new ObservedWireGuardState(ObservedInterfaceState.absent(), ObservedInterfaceState.absent());
    }

    @Override
    public void apply(List<WireGuardChange> requested) {
        changes.addAndGet(requested.size());
    }

    @Override
    public void tearDown() {
        tearDowns.incrementAndGet();
    }

    @Override
    public String description() {
        return "none";
    }
}
