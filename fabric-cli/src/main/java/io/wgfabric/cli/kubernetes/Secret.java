package io.wgfabric.cli.kubernetes;

import java.io.IOException;
import java.util.Map;

/** A Kubernetes Secret with text values. */
interface Secret {
    Map<String, String> read() throws IOException;

    /** Sets these keys and keeps the others. An empty map changes nothing, but fails if the Secret is not writable. */
    void patch(Map<String, String> values) throws IOException;
}
