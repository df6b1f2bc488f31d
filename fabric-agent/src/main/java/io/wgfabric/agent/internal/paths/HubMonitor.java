package io.wgfabric.agent.internal.paths;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.peering.HubSelector;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a spoke on a hub that forwards packets. It pings hubs through the tunnel, because a hub keeps forwarding while
 * its agent is stopped and answers no checks. Called on the reconcile thread; never blocks.
 */
final class HubMonitor implements AutoCloseable {
    private static final int MAX_LOST_PINGS = 3;
    private static final int MAX_CONCURRENT_PINGS = 8;

    private final Map<NodeId, Integer> lostPings = new ConcurrentHashMap<>();
    private final Set<NodeId> inFlight = ConcurrentHashMap.newKeySet();
    private final Predicate<Address> answersPing;
    private final Runnable onChange;
    private final ThreadPoolExecutor executor = new ThreadPoolExecutor(
            0,
            MAX_CONCURRENT_PINGS,
            1,
            TimeUnit.MINUTES,
            new SynchronousQueue<>(),
            Thread.ofPlatform().daemon().name("fabric-ping").factory());

    private @Nullable NodeId selected;
    private boolean isPinging;

    /** @param onChange called on any thread when a hub has failed or recovered */
    HubMonitor(Predicate<Address> answersPing, Runnable onChange) {
        this.answersPing = answersPing;
        this.onChange = onChange;
    }

    /**
     * Selects this node's hub. Pings it unless its checks already prove that it works, and pings the hubs that have failed.
     *
     * @return whether the selection has changed
     */
    boolean update(Netmap netmap, Member self, ActiveConnections active) {
        List<Member> hubs = netmap.isSpoke(self)
                ? netmap.members().stream().filter(HubSelector::canForward).toList()
                : List.of();
        lostPings.keySet().retainAll(hubs.stream().map(Member::id).toList());
        NodeId previous = selected;
        selected = HubSelector.select(netmap, self, this::isAlive).orElse(null);

        // Traffic from another hub suggests that the other spokes have left this one.
        boolean anyActive = hubs.stream().anyMatch(hub -> active.state(hub.id()).isPresent());
        isPinging = false;
        for (Member hub : hubs) {
            boolean inDoubt = active.state(hub.id()).map(PathState::isSuspect).orElse(anyActive);
            if (!isAlive(hub.id()) || (hub.id().equals(selected) && inDoubt)) {
                verify(hub);
                isPinging = true;
            }
        }
        return !Objects.equals(previous, selected);
    }

    /** Returns the hub that forwards this node's traffic. Null unless this node is a spoke with a hub. */
    @Nullable NodeId selected() {
        return selected;
    }

    boolean isPinging() {
        return isPinging;
    }

    /** Returns whether a hub works, which is assumed until it has missed several pings in a row. */
    private boolean isAlive(NodeId hub) {
        return lostPings.getOrDefault(hub, 0) < MAX_LOST_PINGS;
    }

    /** Pings a hub until it replies or counts as failed. A hub that has already failed is pinged once. */
    private void verify(Member hub) {
        if (!hub.addresses().isEmpty() && inFlight.add(hub.id())) {
            try {
                executor.execute(() -> ping(hub));
            } catch (RejectedExecutionException e) {
                inFlight.remove(hub.id());
            }
        }
    }

    private void ping(Member hub) {
        boolean wasAlive = isAlive(hub.id());
        do {
            if (answersPing.test(hub.addresses().get(0))) {
                lostPings.remove(hub.id());
            } else {
                lostPings.merge(hub.id(), 1, (lost, one) -> Math.min(lost + one, MAX_LOST_PINGS));
            }
        } while (lostPings.containsKey(hub.id()) && isAlive(hub.id()));
        inFlight.remove(hub.id());
        if (wasAlive != isAlive(hub.id())) {
            onChange.run();
        }
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
