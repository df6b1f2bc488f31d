package io.wgfabric.api;

/**
 * A cursor is a place in the history of a fabric. It means the same on every manager and after every restart, so an
 * application stores its text beside what it has done. Immutable.
 *
 * @param epoch see {@link Edition}
 * @param entry the number of the last entry of the audit chain that was read; 0 for none
 */
public record Cursor(long epoch, long entry) {
    /** The place before all that has happened. */
    public static final Cursor START = new Cursor(1, 0);

    public Cursor {
        if (epoch < 1 || entry < 0) {
            throw new IllegalArgumentException("a cursor is written as EPOCH:ENTRY, such as 1:42");
        }
    }

    /** @throws IllegalArgumentException if this is not what {@link #toString} gives */
    public static Cursor parse(String text) {
        if (!text.matches("[0-9]{1,18}:[0-9]{1,18}")) {
            throw new IllegalArgumentException("a cursor is written as EPOCH:ENTRY, such as 1:42");
        }
        int colon = text.indexOf(':');
        return new Cursor(Long.parseLong(text, 0, colon, 10), Long.parseLong(text.substring(colon + 1)));
    }

    @Override
    public String toString() {
        return epoch + ":" + entry;
    }
}
