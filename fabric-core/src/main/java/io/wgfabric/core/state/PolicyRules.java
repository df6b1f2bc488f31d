package io.wgfabric.core.state;

import io.wgfabric.api.AccessPolicy;
import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command.SetPolicy;
import io.wgfabric.api.Event;
import io.wgfabric.api.Limits;
import io.wgfabric.api.PolicyVersion;
import io.wgfabric.api.Rejection.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The rules for the access policy that is in force, and for those that were. */
final class PolicyRules {
    private static final String SUBJECT = "policy";

    private PolicyRules() {}

    static Verdict set(Draft draft, SetPolicy command) {
        Cluster cluster = draft.cluster;
        if (cluster == null) {
            throw new IllegalStateException("permissions ask for a cluster first");
        }
        AccessPolicy policy = command.policy();
        Optional<String> problem = policy == null ? Optional.empty() : policy.validationError();
        if (problem.isPresent()) {
            return Verdict.refused(SUBJECT, Reason.INVALID, problem.get());
        }
        List<PolicyVersion> versions = new ArrayList<>(cluster.policyVersions());
        int number = versions.isEmpty() ? 1 : versions.get(versions.size() - 1).number() + 1;
        versions.add(new PolicyVersion(number, draft.time, draft.actor, policy));
        if (versions.size() > Limits.MAX_POLICY_VERSIONS) {
            versions.remove(0);
        }
        draft.cluster = cluster.withPolicies(List.copyOf(versions));
        draft.events.add(new Event.PolicySet(number));
        return Verdict.accepted(
                SUBJECT,
                "version " + number + ", "
                        + (policy == null ? "none: all is open" : policy.rules().size() + " rules"));
    }
}
