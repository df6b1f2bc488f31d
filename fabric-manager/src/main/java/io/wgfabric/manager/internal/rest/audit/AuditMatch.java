package io.wgfabric.manager.internal.rest.audit;

import io.wgfabric.api.AuditEntry;
import io.wgfabric.api.security.Actor;
import io.wgfabric.manager.client.model.AuditEntryInfo;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An audit log entry that a search found.
 *
 * @param entry the entry as the audit log lists it
 * @param nodeLog whether the entry is in the separate log of changes made by nodes
 * @param rejected whether the entry records a rejected command or rejected requests
 * @param actorName the actor's latest name; absent if it has none, or if the cluster no longer knows it
 * @param subjectName the subject's latest name; absent if it has none, or if the cluster no longer knows it
 */
public record AuditMatch(
        AuditEntryInfo entry,
        boolean nodeLog,
        boolean rejected,
        @Nullable String actorName,
        @Nullable String subjectName) {
    static AuditMatch of(AuditEntry entry, boolean nodeLog, Map<String, String> namesById) {
        Actor actor = entry.actor();
        boolean rejected = !entry.outcome().equals("accepted") || entry.action().equals("record-rejection");
        String actorName = actor.user() == null ? namesById.get(actor.id()) : actor.label();
        return new AuditMatch(AuditEntryInfo.of(entry), nodeLog, rejected, actorName, namesById.get(entry.subject()));
    }

    long revision() {
        return entry.revision().number();
    }

    boolean hasActor(String nameOrId) {
        Actor.User user = entry.actor().user();
        return nameOrId.equals(entry.actor().id())
                || nameOrId.equals(actorName)
                || (user != null && (nameOrId.equals(user.name()) || nameOrId.equals(user.subject())));
    }

    boolean hasSubject(String nameOrId) {
        return nameOrId.equals(entry.subject()) || nameOrId.equals(subjectName);
    }

    boolean contains(String text) {
        String lowerCase = text.toLowerCase(Locale.ROOT);
        return Stream.of(
                        entry.action(),
                        entry.actor().id(),
                        actorName,
                        entry.actor().remoteAddress(),
                        entry.subject(),
                        subjectName,
                        entry.outcome(),
                        entry.detail())
                .anyMatch(
                        field -> field != null && field.toLowerCase(Locale.ROOT).contains(lowerCase));
    }
}
