package io.wgfabric.core.internal.policy;

import static io.wgfabric.core.internal.state.CommandDefinition.define;
import static io.wgfabric.core.internal.state.PermissionRequirement.admins;

import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.state.AuditClass;
import io.wgfabric.core.internal.state.CommandDefinition;
import io.wgfabric.core.internal.state.EntityTags;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The commands for the access policy. */
public final class PolicyCommands {
    public static final List<CommandDefinition<?>> DEFINITIONS = List.of(define("set-policy/1", SetPolicy.class)
            .permission(_ -> admins("policy"))
            .noTags()
            .tenantOfSubject()
            .precondition((tx, c) -> EntityTags.checkPolicy(tx, c.ifMatch()))
            .audit(AuditClass.MAIN)
            .handler(AccessPolicyHandler::set));

    private PolicyCommands() {}

    /**
     * Replaces the access policy. A null policy allows all traffic between nodes.
     *
     * @param text the YAML from which the submitting manager has parsed the policy; null if there is none
     */
    public record SetPolicy(
            @Nullable AccessPolicy policy,
            @Nullable String ifMatch,
            @Nullable String text) implements Command {
        public SetPolicy(@Nullable AccessPolicy policy) {
            this(policy, null, null);
        }
    }
}
