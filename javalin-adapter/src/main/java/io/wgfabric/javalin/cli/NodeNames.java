package io.wgfabric.javalin.cli;

import java.util.Iterator;
import java.util.List;

/** Marks a parameter that a shell completes with the names of nodes. Picocli knows only candidates that never change. */
final class NodeNames implements Iterable<String> {
    private static final String MARK = "fabric-node-names";

    @Override
    public Iterator<String> iterator() {
        return List.of(MARK).iterator();
    }

    /** Returns picocli's script with a question to the managers in the place of each mark. */
    static String askedFor(String script) {
        return script.replace('"' + MARK + '"', "$(timeout 2 fabric node list -q 2>/dev/null)");
    }
}
