package io.wgfabric.api.internal.state;

/**
 * A position in the audit log, from which a watch resumes. A cursor is valid on every manager and
 * across restarts, so an application can store its text form together with its own progress. Immutable.
 *
 * @param epoch the cluster epoch, at least 1; see {@code StateVersion}
 * @param entry the number of the last audit entry that was read; 0 for none
 */
public record AuditLogCursor(long epoch, long entry) {
    public AuditLogCursor {
        if (epoch < 1 || entry < 0) {
            throw new IllegalArgumentException("invalid cursor: expected an audit log position EPOCH:ENTRY"
                    + " with EPOCH >= 1 and ENTRY >= 0, e.g. 1:42");
        }
    }

    /**
     * Parses the {@code EPOCH:ENTRY} form that {@link #toString} returns.
     *
     * @throws IllegalArgumentException if the text is not a valid cursor
     */
    public static AuditLogCursor parse(String text) {
        if (!text.matches("[0-9]{1,18}:[0-9]{1,18}")) {
            throw new IllegalArgumentException("invalid cursor: expected an audit log position EPOCH:ENTRY, e.g. 1:42");
        }
        int colon = text.indexOf(':');
        return new AuditLogCursor(Long.parseLong(text, 0, colon, 10), Long.parseLong(text.substring(colon + 1)));
    }

    @Override
    public String toString() {
        return epoch + ":" + entry;
    }
}
