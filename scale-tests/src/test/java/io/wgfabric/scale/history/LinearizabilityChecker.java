package io.wgfabric.scale.history;

import io.wgfabric.scale.history.LinearizabilityResult.Inconclusive;
import io.wgfabric.scale.history.LinearizabilityResult.Linearizable;
import io.wgfabric.scale.history.LinearizabilityResult.NotLinearizable;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether a history is linearizable with respect to a sequential model (Herlihy and Wing 1990). It is if every
 * operation can be assigned a point between its invocation and its return such that the model, applying the operations
 * in that order, allows every response.
 *
 * <p>The search follows Wing and Gong ("Testing and verifying concurrent objects", 1993) with Lowe's optimizations
 * ("Testing for linearizability", 2016): events form a linked list, so an operation is removed and restored in constant
 * time, and visited pairs of (linearized operations, state) are memoized. The problem is NP-complete (Gibbons and
 * Korach 1997), so the search has a step budget.
 */
public final class LinearizabilityChecker<S, I, O> {

    /** An invocation or return event in a time-ordered linked list. */
    private static final class Event {
        final int operation;
        /** The matching return event of an invocation, or null if the operation never returned. */
        final @Nullable Event returnEvent;

        final boolean isReturn;

        @Nullable Event previous;

        @Nullable Event next;

        Event(int operation, boolean isReturn, @Nullable Event returnEvent) {
            this.operation = operation;
            this.isReturn = isReturn;
            this.returnEvent = returnEvent;
        }

        /** Removes this event from the linked list. The event keeps its own pointers for {@link #relink}. */
        void unlink() {
            if (previous != null) {
                previous.next = next;
            }
            if (next != null) {
                next.previous = previous;
            }
        }

        void relink() {
            if (previous != null) {
                previous.next = this;
            }
            if (next != null) {
                next.previous = this;
            }
        }
    }

    /** One step of the backtracking search. It holds the chosen operation and the state before it. */
    private record Choice<S>(Event event, S previousState) {}

    private record CacheKey<S>(BitSet linearized, S state) {}

    private final LinearizabilityModel<S, I, O> model;
    private final List<RecordedOperation<I, O>> operations;
    private final Event head;
    private final int completedCount;

    private LinearizabilityChecker(LinearizabilityModel<S, I, O> model, List<RecordedOperation<I, O>> history) {
        this.model = model;
        operations = history.stream()
                .sorted(Comparator.comparingLong(RecordedOperation::invoked))
                .toList();
        completedCount = (int) operations.stream()
                .filter(operation -> !operation.isIndeterminate())
                .count();
        head = buildEventList();
    }

    /** Checks whether a history is linearizable, in at most {@code budget} model steps. */
    public static <S, I, O> LinearizabilityResult<I, O> check(
            LinearizabilityModel<S, I, O> model, List<? extends RecordedOperation<I, O>> history, long budget) {
        return new LinearizabilityChecker<>(model, List.copyOf(history)).search(budget);
    }

    /**
     * Checks linearizability separately for each key. This makes long histories tractable. Each key has its own step
     * budget.
     */
    public static <S, I, O, K> Map<K, LinearizabilityResult<I, O>> checkPerKey(
            LinearizabilityModel<S, I, O> model,
            OperationHistory<I, O> history,
            Function<? super I, ? extends K> key,
            long budget) {
        Map<K, LinearizabilityResult<I, O>> results = new LinkedHashMap<>();
        Map<K, List<RecordedOperation<I, O>>> partitions = history.partition(key);
        partitions.forEach((partitionKey, operations) -> results.put(partitionKey, check(model, operations, budget)));
        return results;
    }

    private record TimedEvent(long time, Event event) {}

    /**
     * Builds a time-ordered linked list of invocation and response events. At equal times invocations come first, so
     * such operations are concurrent.
     */
    private Event buildEventList() {
        List<TimedEvent> events = new ArrayList<>();
        for (int i = 0; i < operations.size(); i++) {
            RecordedOperation<I, O> operation = operations.get(i);
            Event returnEvent = operation.isIndeterminate() ? null : new Event(i, true, null);
            events.add(new TimedEvent(operation.invoked(), new Event(i, false, returnEvent)));
            if (returnEvent != null) {
                events.add(new TimedEvent(operation.returned(), returnEvent));
            }
        }
        events.sort(
                Comparator.comparingLong(TimedEvent::time).thenComparing(timedEvent -> timedEvent.event().isReturn));
        Event sentinel = new Event(-1, false, null);
        Event tail = sentinel;
        for (TimedEvent timedEvent : events) {
            timedEvent.event().previous = tail;
            tail.next = timedEvent.event();
            tail = timedEvent.event();
        }
        return sentinel;
    }

    private LinearizabilityResult<I, O> search(long budget) {
        S state = model.initial();
        BitSet linearized = new BitSet(operations.size());
        Set<CacheKey<S>> cache = new HashSet<>();
        Deque<Choice<S>> stack = new ArrayDeque<>();
        List<RecordedOperation<I, O>> longestPrefix = List.of();
        List<RecordedOperation<I, O>> stuck = candidates();
        int linearizedCount = 0;
        long steps = 0;
        Event event = head.next;
        while (linearizedCount < completedCount) {
            if (event != null && !event.isReturn) {
                if (steps++ >= budget) {
                    return new Inconclusive<>(budget);
                }
                RecordedOperation<I, O> operation = operations.get(event.operation);
                S nextState = model.step(state, operation.input(), operation.output());
                if (nextState != null && addIfAbsent(cache, linearized, event.operation, nextState)) {
                    stack.push(new Choice<>(event, state));
                    state = nextState;
                    linearized.set(event.operation);
                    linearizedCount += operation.isIndeterminate() ? 0 : 1;
                    lift(event);
                    event = head.next;
                } else {
                    event = event.next;
                }
                continue;
            }
            // Reached the end of the list or the return of an operation that is not linearized yet, so backtrack.
            if (stack.size() >= longestPrefix.size()) {
                longestPrefix = order(stack);
                stuck = candidates();
            }
            Choice<S> lastChoice = stack.poll();
            if (lastChoice == null) {
                return new NotLinearizable<>(longestPrefix, stuck);
            }
            state = lastChoice.previousState();
            linearized.clear(lastChoice.event().operation);
            linearizedCount -= operations.get(lastChoice.event().operation).isIndeterminate() ? 0 : 1;
            unlift(lastChoice.event());
            event = lastChoice.event().next;
        }
        return new Linearizable<>(order(stack));
    }

    private static <S> boolean addIfAbsent(Set<CacheKey<S>> cache, BitSet linearized, int operation, S nextState) {
        BitSet extended = (BitSet) linearized.clone();
        extended.set(operation);
        return cache.add(new CacheKey<>(extended, nextState));
    }

    private static void lift(Event invocation) {
        invocation.unlink();
        if (invocation.returnEvent != null) {
            invocation.returnEvent.unlink();
        }
    }

    private static void unlift(Event invocation) {
        if (invocation.returnEvent != null) {
            invocation.returnEvent.relink();
        }
        invocation.relink();
    }

    private List<RecordedOperation<I, O>> order(Deque<Choice<S>> stack) {
        List<RecordedOperation<I, O>> order = new ArrayList<>();
        stack.descendingIterator().forEachRemaining(choice -> order.add(operations.get(choice.event().operation)));
        return List.copyOf(order);
    }

    /**
     * Returns the operations that could be linearized next. Each was invoked before any remaining operation returned.
     */
    private List<RecordedOperation<I, O>> candidates() {
        List<RecordedOperation<I, O>> candidates = new ArrayList<>();
        for (Event event = head.next; event != null && !event.isReturn; event = event.next) {
            candidates.add(operations.get(event.operation));
        }
        return List.copyOf(candidates);
    }
}
