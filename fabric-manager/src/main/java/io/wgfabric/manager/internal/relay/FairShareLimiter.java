package io.wgfabric.manager.internal.relay;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Divides a relay's bandwidth among the senders by max-min fairness. A sender may use all that the others leave, and
 * always gets at least an equal share. The shares for each window follow from the demand in the previous one. Not
 * thread-safe.
 */
final class FairShareLimiter {
    static final long WINDOW_MILLIS = 100;

    private final LongSupplier bytesPerSecond;
    private final List<Account> active = new ArrayList<>();
    private long window = Long.MIN_VALUE;
    private long bytesPerWindow;
    private long share;
    private long used;

    /** One sender's usage. */
    static final class Account {
        /** The bytes offered in the current window, including those that were dropped. */
        private long demand;
    }

    /** @param bytesPerSecond read once per window */
    FairShareLimiter(LongSupplier bytesPerSecond) {
        this.bytesPerSecond = bytesPerSecond;
    }

    /** Returns whether a packet is within the sender's share. */
    boolean tryAcquire(Account sender, int bytes, long nowMillis) {
        long current = Math.floorDiv(nowMillis, WINDOW_MILLIS);
        if (current != window) {
            bytesPerWindow = bytesPerSecond.getAsLong() * WINDOW_MILLIS / 1_000;
            used = 0;
            share = current == window + 1 ? fairShare() : bytesPerWindow;
            window = current;
            active.forEach(account -> account.demand = 0);
            active.clear();
        }
        if (sender.demand == 0) {
            active.add(sender);
        }
        // Senders that were silent in the last window must not each get the whole bandwidth.
        long limit = used < bytesPerWindow ? share : Math.min(share, bytesPerWindow / active.size());
        // A share can be smaller than a packet, so the packet that exhausts it still passes.
        boolean passes = sender.demand < limit;
        sender.demand += bytes;
        used += passes ? bytes : 0;
        return passes;
    }

    private long fairShare() {
        active.sort(Comparator.comparingLong(account -> account.demand));
        long remaining = bytesPerWindow;
        int senders = active.size();
        for (Account account : active) {
            if (senders == 1 || account.demand >= remaining / senders) {
                break;
            }
            remaining -= account.demand;
            senders--;
        }
        return remaining / senders;
    }
}
