package io.wgfabric.manager.internal.relay;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Divides a relay's bandwidth among the senders by max-min fairness. A sender may use all that the others leave, and
 * always gets at least an equal share. The shares for each window follow from the demand in the previous one. A sender
 * that turns out to have exceeded its share repays the excess in the next windows. Not thread-safe.
 */
final class FairShareLimiter {
    static final long WINDOW_MILLIS = 100;

    /** Bounds the work after a pause. Any excess that is left is repaid later. */
    private static final int MAX_SETTLED_WINDOWS = 1_000;

    private final LongSupplier bytesPerSecond;
    private final List<Account> active = new ArrayList<>();
    private long window = Long.MIN_VALUE;
    private long bytesPerWindow;
    private long share;

    /** One sender's usage. */
    static final class Account {
        /** The bytes offered in the current window, including those that were dropped. */
        private long demand;

        /** The bytes forwarded in the current window. Like the demand, it starts at the excess that is not repaid yet. */
        private long used;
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
            for (long ended = Math.max(window, current - MAX_SETTLED_WINDOWS); ended < current; ended++) {
                settleWindow();
            }
            window = current;
        }
        if (sender.demand == 0) {
            active.add(sender);
        }
        sender.demand += bytes;
        // A share can be smaller than a packet, so the packet that exhausts it still passes.
        if (sender.used >= share) {
            return false;
        }
        sender.used += bytes;
        return true;
    }

    private void settleWindow() {
        share = active.isEmpty() ? bytesPerWindow : fairShare();
        for (Account account : active) {
            // The upper bound matters only when the rate has just been lowered.
            account.used = Math.min(Math.max(0, account.used - share), 2 * bytesPerWindow);
            account.demand = account.used;
        }
        active.removeIf(account -> account.demand == 0);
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
