package io.wgfabric.raft.scenario;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A simulated network in which a Raft scenario test can deliver, hold back or drop each message. */
final class RaftScenarioNetwork {
    static final String ANY = "*";

    enum MessageType {
        PRE_VOTE,
        VOTE_REQUEST,
        VOTE,
        /** An append request from the leader, with or without entries. */
        APPEND,
        ENTRIES,
        RESPONSE,
        SNAPSHOT,
        OTHER
    }

    record Envelope(String from, String to, MessageType type, Object content) {}

    private record HoldRule(String from, String to, Set<MessageType> types) {
        boolean matches(Envelope envelope) {
            return (from.equals(ANY) || from.equals(envelope.from()))
                    && (to.equals(ANY) || to.equals(envelope.to()))
                    && (types.isEmpty() || types.contains(envelope.type()) || matchesAsAppend(envelope.type()));
        }

        private boolean matchesAsAppend(MessageType type) {
            return type == MessageType.ENTRIES && types.contains(MessageType.APPEND);
        }
    }

    private final List<Envelope> inFlight = new ArrayList<>();
    private final List<Envelope> held = new ArrayList<>();
    private final List<HoldRule> rules = new ArrayList<>();
    private final Set<List<String>> cuts = new HashSet<>();

    void send(Envelope envelope) {
        if (isCut(envelope.from(), envelope.to())) {
            return;
        }
        if (rules.stream().anyMatch(rule -> rule.matches(envelope))) {
            held.add(envelope);
        } else {
            inFlight.add(envelope);
        }
    }

    /** Removes and returns the oldest deliverable message that matches the filter, or null. */
    @Nullable Envelope poll(Predicate<Envelope> filter) {
        for (Iterator<Envelope> iterator = inFlight.iterator(); iterator.hasNext(); ) {
            Envelope envelope = iterator.next();
            if (isCut(envelope.from(), envelope.to())) {
                iterator.remove();
            } else if (filter.test(envelope)) {
                iterator.remove();
                return envelope;
            }
        }
        return null;
    }

    /** Delays all future messages of these types until the test releases them. No types means every type. */
    void hold(String from, String to, MessageType... types) {
        rules.add(new HoldRule(from, to, Set.copyOf(Arrays.asList(types))));
    }

    /** Stops intercepting new messages. Messages that were already held back remain undelivered. */
    void stopHolding() {
        rules.clear();
    }

    /** Removes and returns the matching held messages, in the order in which they were sent. */
    List<Envelope> removeHeld(String from, String to, MessageType... types) {
        HoldRule rule = new HoldRule(from, to, Set.copyOf(Arrays.asList(types)));
        List<Envelope> removed = new ArrayList<>();
        held.removeIf(envelope -> rule.matches(envelope) && removed.add(envelope));
        return removed;
    }

    void putBack(List<Envelope> envelopes) {
        held.addAll(0, envelopes);
    }

    /** Drops the in-flight messages to a member whose connections have closed. Held messages can still be delivered. */
    void dropInFlightTo(String to) {
        inFlight.removeIf(envelope -> envelope.to().equals(to));
    }

    void cut(String from, String to) {
        cuts.add(List.of(from, to));
    }

    void heal() {
        cuts.clear();
    }

    boolean isCut(String from, String to) {
        return cuts.contains(List.of(from, to));
    }
}
