package io.wgfabric.core.internal.policy;

import static io.wgfabric.core.internal.state.CommandHandlerResult.accepted;
import static io.wgfabric.core.internal.state.CommandHandlerResult.rejected;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.PolicyVersion;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.nodes.NameGuard;
import io.wgfabric.core.internal.policy.PolicyCommands.SetPolicy;
import io.wgfabric.core.internal.state.CommandHandlerResult;
import io.wgfabric.core.internal.state.StateTransaction;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Handles changes to the access policy and maintains its version history. */
public final class AccessPolicyHandler {
    private static final String SUBJECT = "policy";

    private AccessPolicyHandler() {}

    static CommandHandlerResult set(StateTransaction tx, SetPolicy command) {
        AccessPolicy policy = command.policy();
        if (policy != null) {
            Optional<Message> error = policy.inputError();
            if (error.isPresent()) {
                return rejected(SUBJECT, ProblemType.INVALID, error.get());
            }
        }
        CommandHandlerResult result = store(tx, policy, command.text());
        return result.isRejected() || !command.mergeTenants()
                ? result
                : accepted(SUBJECT, MessageCode.POLICY_MERGE_CONFIRMED, result.message());
    }

    /** Adds a version to the policy history and makes it the active one. */
    public static CommandHandlerResult store(
            StateTransaction tx, @Nullable AccessPolicy policy, @Nullable String text) {
        Cluster cluster = tx.requireCluster();
        Optional<Message> error = policy == null ? Optional.empty() : policy.validationError();
        if (error.isPresent()) {
            return rejected(SUBJECT, ProblemType.INVALID, error.get());
        }
        CommandHandlerResult unapproved = policy == null ? null : NameGuard.validateReferences(tx, SUBJECT, policy);
        if (unapproved != null) {
            return unapproved;
        }
        List<PolicyVersion> versions = new ArrayList<>(cluster.policyVersions());
        int number = versions.isEmpty() ? 1 : versions.get(versions.size() - 1).number() + 1;
        versions.add(new PolicyVersion(number, tx.time, tx.actor, policy, text));
        if (versions.size() > ClusterLimits.MAX_POLICY_VERSIONS) {
            versions.remove(0);
        }
        tx.cluster = cluster.withPolicyVersions(List.copyOf(versions));
        tx.events.add(new Event.PolicySet(number));
        Object summary = policy == null
                ? MessageCode.POLICY_ABSENT.with()
                : MessageCode.POLICY_RULE_COUNT.with(policy.rules().size());
        return accepted(SUBJECT, MessageCode.POLICY_SET, number, summary);
    }
}
