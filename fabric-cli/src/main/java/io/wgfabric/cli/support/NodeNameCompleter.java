package io.wgfabric.cli.support;

import java.util.Iterator;
import java.util.List;

/**
 * Enables shell completion of node names for a parameter. It yields a placeholder, because picocli supports only static
 * candidates.
 */
public final class NodeNameCompleter implements Iterable<String> {
    private static final String PLACEHOLDER = "fabric-node-names";

    @Override
    public Iterator<String> iterator() {
        return List.of(PLACEHOLDER).iterator();
    }

    /** Replaces each placeholder in picocli's completion script with a command that lists the nodes. */
    public static String expandPlaceholders(String script) {
        return script.replace('"' + PLACEHOLDER + '"', "$(timeout 2 fabric node list -q 2>/dev/null)");
    }
}
