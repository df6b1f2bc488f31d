package io.wgfabric.simulation.simulator;

import io.wgfabric.raft.node.RaftFrame;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** A simulated network that can delay, reorder, duplicate and drop encoded messages. Each member has an inbox. */
final class SimulatedNetwork {
    private static final int INBOX_CAPACITY = 48;

    @SuppressWarnings("ArrayRecordComponent") // shared bytes, never compared
    record InFlightMessage(String from, byte[] bytes) {
        /** Returns whether the network may duplicate this message. Queries and their responses do not tolerate that. */
        boolean mayBeDuplicated() {
            return bytes[1] <= 3;
        }

        RaftFrame frame() {
            return RaftFrame.decode(bytes, 0, bytes.length);
        }
    }

    private final SimulationTraceHasher trace;
    private final Map<String, List<InFlightMessage>> inboxes = new TreeMap<>();
    private final Set<String> blockedLinks = new TreeSet<>();

    SimulatedNetwork(SimulationTraceHasher trace) {
        this.trace = trace;
    }

    void add(String member) {
        inboxes.put(member, new ArrayList<>());
    }

    void send(String from, String to, byte[] bytes) {
        trace.add(from);
        trace.add(to);
        trace.add(bytes);
        List<InFlightMessage> inbox = inboxes.get(to);
        if (inbox == null || isBlocked(from, to)) {
            return;
        }
        if (inbox.size() >= INBOX_CAPACITY) {
            inbox.remove(0);
        }
        inbox.add(new InFlightMessage(from, bytes));
    }

    int pendingCount(String to) {
        List<InFlightMessage> inbox = inboxes.get(to);
        return inbox == null ? 0 : inbox.size();
    }

    /**
     * Takes one message from a member's inbox. It is the oldest, or a random one with {@code reorder}. With {@code
     * duplicate}, a copy stays in the inbox.
     */
    @Nullable InFlightMessage poll(String to, Set<String> senders, SplittableRandom random, boolean reorder, boolean duplicate) {
        List<InFlightMessage> inbox = inboxes.get(to);
        if (inbox == null || inbox.isEmpty()) {
            return null;
        }
        int start = reorder ? random.nextInt(inbox.size()) : 0;
        for (int i = start; i < inbox.size(); i++) {
            InFlightMessage message = inbox.get(i);
            if (senders.contains(message.from())) {
                if (!duplicate || !message.mayBeDuplicated()) {
                    inbox.remove(i);
                }
                return isBlocked(message.from(), to) ? null : message;
            }
        }
        return null;
    }

    boolean isBlocked(String from, String to) {
        return !blockedLinks.isEmpty() && blockedLinks.contains(from + ">" + to);
    }

    void block(String from, String to) {
        blockedLinks.add(from + ">" + to);
    }

    void heal() {
        blockedLinks.clear();
    }
}
