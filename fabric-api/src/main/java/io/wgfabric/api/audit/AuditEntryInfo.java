package io.wgfabric.api.audit;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.Revision;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An entry of the hash-chained audit log. It records who submitted a command, when, and with what outcome.
 *
 * @param number the position in the log, starting at 1
 * @param nodeLog whether the entry is in the separate log of routine and node-initiated changes
 * @param revision the revision at which the command was applied
 * @param time when the command was applied, in cluster time
 * @param actor the caller that submitted the command
 * @param actorName the name that the user, credential or node had at that time; absent for other actors
 * @param requestId the command's idempotency key
 * @param action the command name, such as {@code create-token}
 * @param subject the object of the command, such as a node or token ID
 * @param subjectName the name that the user, credential or node had at that time; absent for other subjects
 * @param outcome {@code accepted}, or the last segment of the rejection's problem type, such as {@code name-taken}
 * @param detail what the command did or why it was rejected; never contains a secret
 * @param message the code and arguments of the part of the detail that precedes the changes
 * @param changes what the command granted, withdrew or changed, starting with its subject
 * @param omittedValues the number of values that the changes lack because of the size limit of an entry
 * @param manager the Raft member ID of the manager that proposed the command
 * @param hash the SHA-256 of the previous entry's hash and this entry's other fields, except the detail
 */
public record AuditEntryInfo(
        long number,
        boolean nodeLog,
        Revision revision,
        Instant time,
        Actor actor,
        @Nullable String actorName,
        String requestId,
        String action,
        String subject,
        @Nullable String subjectName,
        String outcome,
        String detail,
        Message message,
        List<Change> changes,
        int omittedValues,
        String manager,
        Bytes hash) {
    /** Returns whether the entry records a rejected command, or a count of rejected requests. */
    public boolean isRejection() {
        return !outcome.equals("accepted");
    }

    /**
     * The difference that a command made to one object. A replaced value is removed, and its successor is added.
     *
     * @param subject the ID of a node, token, credential or user, or a group of settings such as {@code policy}
     * @param name the name that the object had at that time; absent if it has none
     * @param removed the values that the object lost, by field, such as {@code tags}
     * @param added the values that the object gained, by field
     */
    public record Change(
            String subject,
            @Nullable String name,
            SortedMap<String, List<String>> removed,
            SortedMap<String, List<String>> added) {
        private static final Pattern PLAIN_VALUE = Pattern.compile("[^\\s,;\"]+");

        public Change {
            removed = copy(removed);
            added = copy(added);
        }

        private static SortedMap<String, List<String>> copy(SortedMap<String, List<String>> fields) {
            SortedMap<String, List<String>> copy = new TreeMap<>(fields);
            copy.replaceAll((field, values) -> List.copyOf(values));
            return copy.isEmpty() ? Collections.emptySortedMap() : Collections.unmodifiableSortedMap(copy);
        }

        /** Returns the values in the form {@code -tags=test +tags=db,prod}. */
        @Override
        public String toString() {
            StringJoiner text = new StringJoiner(" ");
            removed.forEach((field, values) -> text.add("-" + field + "=" + join(values)));
            added.forEach((field, values) -> text.add("+" + field + "=" + join(values)));
            return text.toString();
        }

        /** Quotes a value that could otherwise pass for several values or for another field. */
        private static String join(List<String> values) {
            return values.stream()
                    .map(value -> PLAIN_VALUE.matcher(value).matches()
                            ? value
                            : '"' + value.replace("\\", "\\\\").replace("\"", "\\\"") + '"')
                    .collect(Collectors.joining(","));
        }
    }
}
