package io.wgfabric.manager.internal.policy;

import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A proposed change, to compare with the recorded flows.
 *
 * @param text the content of a policy file, in YAML or JSON; absent for the active policy
 * @param tags the tags to assume in place of a node's current ones, by node name
 */
public record PolicyPreviewRequest(
        @Nullable String text, @Nullable Map<String, Set<String>> tags) {
    public static final String PATH = "/v1/policy/preview";
}
