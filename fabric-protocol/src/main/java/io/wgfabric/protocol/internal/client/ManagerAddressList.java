package io.wgfabric.protocol.internal.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The manager addresses ({@code HOST:PORT}) to try, starting with the last one that responded. Thread-safe. */
final class ManagerAddressList {
    /** The time for which a manager's overlay address stays preferred over the underlay addresses. */
    private static final Duration OVERLAY_PREFERENCE_TTL = Duration.ofMinutes(1);

    private volatile List<String> underlay;

    /** The managers' overlay addresses. They are used when no underlay address responds, as after an address change. */
    private volatile List<String> overlay = List.of();

    private volatile @Nullable OverlayPreference overlayPreference;

    private record OverlayPreference(String manager, long sinceNanos) {
        boolean isExpired() {
            return System.nanoTime() - sinceNanos > OVERLAY_PREFERENCE_TTL.toNanos();
        }
    }

    ManagerAddressList(List<String> managers) {
        if (managers.isEmpty()) {
            throw new IllegalArgumentException("no manager addresses are configured");
        }
        underlay = List.copyOf(managers);
    }

    /** Returns the underlay addresses, with the preferred one first. */
    List<String> underlay() {
        return underlay;
    }

    /** Sets the manager addresses to use outside the WireGuard tunnel. The last to respond stays first. */
    synchronized void setUnderlay(List<String> managers) {
        if (!managers.isEmpty() && !managers.equals(underlay)) {
            String preferred = underlay.get(0);
            underlay = List.copyOf(managers);
            prefer(preferred);
        }
    }

    /** Sets the managers' overlay addresses. The order is kept if they are unchanged, so a demoted one stays last. */
    synchronized void setOverlay(List<String> managers) {
        if (!Set.copyOf(managers).equals(Set.copyOf(overlay))) {
            overlay = List.copyOf(managers);
        }
    }

    List<String> inOrder() {
        List<String> overlayAddresses = overlay;
        if (overlayAddresses.isEmpty()) {
            return underlay;
        }
        Set<String> ordered = new LinkedHashSet<>();
        OverlayPreference preference = overlayPreference;
        if (preference != null && overlayAddresses.contains(preference.manager()) && !preference.isExpired()) {
            ordered.add(preference.manager());
        }
        ordered.addAll(underlay);
        ordered.addAll(overlayAddresses);
        return List.copyOf(ordered);
    }

    /** Returns whether this is an overlay address, although the last response came from an underlay address. */
    boolean isObsoleteFallback(String manager) {
        return overlayPreference == null && overlay.contains(manager) && !underlay.contains(manager);
    }

    /** Moves a manager that has responded to the front of the list. */
    synchronized void prefer(String manager) {
        OverlayPreference preference = overlayPreference;
        if (!underlay.contains(manager)) {
            if (preference == null || !preference.manager().equals(manager) || preference.isExpired()) {
                overlayPreference = new OverlayPreference(manager, System.nanoTime());
            }
            return;
        }
        overlayPreference = null;
        if (!underlay.get(0).equals(manager)) {
            List<String> reordered = new ArrayList<>(underlay);
            reordered.remove(manager);
            reordered.add(0, manager);
            underlay = List.copyOf(reordered);
        }
    }

    synchronized void demote(String manager) {
        OverlayPreference preference = overlayPreference;
        if (preference != null && preference.manager().equals(manager)) {
            overlayPreference = null;
        }
        underlay = moveToEnd(underlay, manager);
        overlay = moveToEnd(overlay, manager);
    }

    private static List<String> moveToEnd(List<String> addresses, String address) {
        List<String> reordered = new ArrayList<>(addresses);
        if (reordered.remove(address)) {
            reordered.add(address);
        }
        return List.copyOf(reordered);
    }
}
