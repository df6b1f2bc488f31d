package io.wgfabric.api.common;

/**
 * The number of commands that the state machine has applied. Within an epoch, the revision never decreases and equal
 * revisions imply equal states. See {@link StateVersion}.
 */
public record Revision(long number) implements Comparable<Revision> {
    public static final Revision ZERO = new Revision(0);

    public Revision {
        if (number < 0) {
            throw new IllegalArgumentException("revision must not be negative");
        }
    }

    public Revision next() {
        return new Revision(number + 1);
    }

    public boolean isBefore(Revision other) {
        return number < other.number;
    }

    @Override
    public int compareTo(Revision other) {
        return Long.compare(number, other.number);
    }

    @Override
    public String toString() {
        return Long.toString(number);
    }
}
