package io.wgfabric.agent;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The managers that a {@link ControlClient} asks, in order: the one that answered last comes first. Each is
 * {@code HOST:PORT}. Thread-safe.
 */
final class Managers {
    /**
     * The time for which an address within the fabric is asked first, after no other one answered; then the others get
     * another chance.
     */
    private static final Duration INSIDE = Duration.ofMinutes(1);

    private volatile List<String> outside;

    /**
     * The addresses of managers within the fabric. They are asked when no manager answers elsewhere, as after a change
     * of address.
     */
    private volatile List<String> within = List.of();

    /** The address within the fabric that answered last, and since when it is asked first. */
    private volatile @Nullable Inside inside;

    private record Inside(String manager, long nanos) {
        boolean isOver() {
            return System.nanoTime() - nanos > INSIDE.toNanos();
        }
    }

    /** @param managers at least one */
    Managers(List<String> managers) {
        if (managers.isEmpty()) {
            throw new IllegalArgumentException("there is no manager to ask");
        }
        outside = List.copyOf(managers);
    }

    /** Returns the addresses outside the fabric, the preferred one first. */
    List<String> outside() {
        return outside;
    }

    /** Sets the addresses outside the fabric, unless the list is empty; the preferred one stays first. */
    synchronized void set(List<String> managers) {
        if (!managers.isEmpty() && !managers.equals(outside)) {
            String preferred = outside.get(0);
            outside = List.copyOf(managers);
            prefer(preferred);
        }
    }

    /** Sets the overlay addresses. The order is kept if they are unchanged, so a demoted one stays last. */
    synchronized void setWithin(List<String> managers) {
        if (!Set.copyOf(managers).equals(Set.copyOf(within))) {
            within = List.copyOf(managers);
        }
    }

    /** Returns the addresses to ask, in their order. */
    List<String> asked() {
        List<String> known = within;
        if (known.isEmpty()) {
            return outside;
        }
        Set<String> asked = new LinkedHashSet<>();
        Inside last = inside;
        if (last != null && known.contains(last.manager()) && !last.isOver()) {
            asked.add(last.manager());
        }
        asked.addAll(outside);
        asked.addAll(known);
        return List.copyOf(asked);
    }

    /** Puts a manager that has answered at the front. */
    synchronized void prefer(String manager) {
        Inside last = inside;
        if (!outside.contains(manager)) {
            if (last == null || !last.manager().equals(manager) || last.isOver()) {
                inside = new Inside(manager, System.nanoTime());
            }
            return;
        }
        inside = null;
        if (!outside.get(0).equals(manager)) {
            List<String> reordered = new ArrayList<>(outside);
            reordered.remove(manager);
            reordered.add(0, manager);
            outside = List.copyOf(reordered);
        }
    }

    /** Moves a manager to the end of the order. */
    synchronized void demote(String manager) {
        Inside last = inside;
        if (last != null && last.manager().equals(manager)) {
            inside = null;
        }
        outside = withLast(outside, manager);
        within = withLast(within, manager);
    }

    private static List<String> withLast(List<String> addresses, String last) {
        List<String> reordered = new ArrayList<>(addresses);
        if (reordered.remove(last)) {
            reordered.add(last);
        }
        return List.copyOf(reordered);
    }
}
