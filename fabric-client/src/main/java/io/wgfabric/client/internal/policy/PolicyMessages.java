package io.wgfabric.client.internal.policy;

import io.wgfabric.api.policy.PolicyApi.PolicyVersionInfo;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The REST messages about the access policy that the Java API does not expose. */
public final class PolicyMessages {
    private PolicyMessages() {}

    /**
     * The history of the access policy.
     *
     * @param versions the most recent versions, oldest first
     */
    public record PolicyVersionsResponse(List<PolicyVersionInfo> versions) {}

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
}
