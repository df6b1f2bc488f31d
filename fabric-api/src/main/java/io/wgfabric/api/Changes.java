package io.wgfabric.api;

import java.util.List;

/**
 * The changes of tokens and nodes that follow a cursor. Immutable.
 *
 * @param events in the order of their decisions; empty if other things were decided
 * @param next the cursor with which to ask again
 * @param missed whether events are lost, since the cursor is over {@link Limits#AUDIT_ENTRIES} decisions old or from
 *     before a recovery. Then there are no events: compare your records with {@link Fabric#view()}, and go on from
 *     {@code next}
 */
public record Changes(List<Event> events, Cursor next, boolean missed) {
    public Changes {
        events = List.copyOf(events);
    }
}
