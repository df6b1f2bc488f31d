package io.wgfabric.manager.rest;

import io.wgfabric.api.NodeId;
import io.wgfabric.core.wire.NodeInfo;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Notices a node that runs in two places, since its machine or its folder was copied: two programs speak for it in
 * turns. A node that starts again has another program too, but then the old one is not heard any more. Each manager
 * notices it alone; since an agent speaks to two managers in turns, one of them does. Thread-safe.
 */
final class Twins {
    private static final Logger LOGGER = System.getLogger(Twins.class.getName());

    /** The time for which a program that was heard counts as running. */
    private static final long MEMORY_NANOS = Duration.ofSeconds(90).toNanos();

    private final Map<NodeId, Pair> pairs = new ConcurrentHashMap<>();
    private final LongSupplier nanos;

    /** A program, and the address that it was heard from. */
    private record Place(String program, String from, long at) {}

    /** @param met when the earlier program was heard again */
    private record Pair(
            Place now, @Nullable Place before, @Nullable Long met) {}

    private final AtomicLong cleaned = new AtomicLong();

    Twins() {
        this(System::nanoTime);
    }

    Twins(LongSupplier nanos) {
        this.nanos = nanos;
        cleaned.set(nanos.getAsLong());
    }

    /** @param program null if the node does not name it */
    void heard(NodeId node, @Nullable String program, String from) {
        if (program != null) {
            boolean knew = of(node).isPresent();
            Place place = new Place(program, from, nanos.getAsLong());
            pairs.merge(node, new Pair(place, null, null), (known, first) -> next(known, place));
            of(node).filter(news -> !knew).ifPresent(news -> LOGGER.log(Level.WARNING, "node {0} {1}", node, news));
            forgetOld(place.at());
        }
    }

    private void forgetOld(long now) {
        long last = cleaned.get();
        if (now - last > MEMORY_NANOS && cleaned.compareAndSet(last, now)) {
            pairs.values().removeIf(pair -> now - pair.now().at() > MEMORY_NANOS);
        }
    }

    private static Pair next(Pair known, Place place) {
        if (known.now().program().equals(place.program())) {
            return new Pair(place, known.before(), known.met());
        }
        Place before = known.before();
        boolean again =
                before != null && before.program().equals(place.program()) && place.at() - before.at() < MEMORY_NANOS;
        return new Pair(place, known.now(), again ? Long.valueOf(place.at()) : known.met());
    }

    /** Returns what is wrong and what to do, in one line; empty for a node that runs in one place. */
    Optional<String> of(NodeId node) {
        Pair pair = pairs.get(node);
        Place other = pair == null ? null : pair.before();
        Long met = pair == null ? null : pair.met();
        if (pair == null || other == null || met == null || nanos.getAsLong() - met > MEMORY_NANOS) {
            return Optional.empty();
        }
        String first =
                pair.now().from().compareTo(other.from()) < 0 ? pair.now().from() : other.from();
        String second =
                first.equals(pair.now().from()) ? other.from() : pair.now().from();
        return Optional.of(NodeInfo.NodeStatus.CLONED_CAUSE_PREFIX + ", " + first + " and " + second
                + ", as a copied machine does: on the copy remove the folder of the node, and join again");
    }
}
