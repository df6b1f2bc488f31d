package io.wgfabric.agent.internal.paths;

import io.wgfabric.api.common.NodeId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The checks that wait until their sender is {@linkplain LazyPeers configured}. Dropping them would delay the first packet
 * until the sender's next round. Confined to the event loop.
 */
final class HeldChecks {
    private static final int MAX_SENDERS = 1_024;

    /** One for each likely path. */
    private static final int MAX_PER_SENDER = 4;

    private static final long MAX_AGE_MILLIS = 10_000;

    private record Pending(long since, List<Runnable> deliveries) {}

    private final Map<NodeId, Pending> bySender = new HashMap<>();

    void add(NodeId sender, Runnable delivery, long nowMillis) {
        if (bySender.size() < MAX_SENDERS) {
            List<Runnable> deliveries = bySender.computeIfAbsent(
                            sender, key -> new Pending(nowMillis, new ArrayList<>()))
                    .deliveries();
            if (deliveries.size() < MAX_PER_SENDER) {
                deliveries.add(delivery);
            }
        }
    }

    /** Delivers the checks from a node that is now configured. */
    void release(NodeId sender) {
        Optional.ofNullable(bySender.remove(sender))
                .ifPresent(pending -> pending.deliveries().forEach(Runnable::run));
    }

    void expire(long nowMillis) {
        bySender.values().removeIf(pending -> nowMillis - pending.since() > MAX_AGE_MILLIS);
    }
}
