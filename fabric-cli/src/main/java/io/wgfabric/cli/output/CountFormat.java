package io.wgfabric.cli.output;

/** Formats counts for messages. */
public final class CountFormat {
    private CountFormat() {}

    /** Returns a count with a noun whose plural is regular, such as "1 node" or "2 nodes". */
    public static String pluralize(long count, String noun) {
        return count + " " + noun + (count == 1 ? "" : "s");
    }
}
