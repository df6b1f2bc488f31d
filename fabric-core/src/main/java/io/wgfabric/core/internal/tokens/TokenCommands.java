package io.wgfabric.core.internal.tokens;

import static io.wgfabric.core.internal.state.CommandDefinition.define;
import static io.wgfabric.core.internal.state.PermissionChecker.PermissionRequirement.operators;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.TenantName;
import io.wgfabric.api.net.Address;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.state.CommandDefinition;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/** The commands for join tokens. */
public final class TokenCommands {
    public static final List<CommandDefinition<?>> DEFINITIONS = List.of(
            define("create-token/1", CreateToken.class, c -> operators(c.token()), TokenHandler::create),
            define("revoke-token/1", RevokeToken.class, c -> operators(c.token()), TokenHandler::revoke));

    private TokenCommands() {}

    /**
     * Creates a join token. The validity period is relative to the state's time, so that a retry through another
     * manager produces an identical command.
     *
     * @param notBefore the start of the validity period; null for now
     * @param ttl the length of the validity period
     * @param uses the maximum number of joins; 0 for unlimited
     * @param needsApproval whether joining nodes need an operator's approval; not allowed for managers
     * @param grace how long its ephemeral nodes can be offline; null for {@link ClusterLimits#DEFAULT_EPHEMERAL_GRACE}
     * @param name the name that the joining node gets, whatever name it asks for; null to let the node choose
     * @param owner the name or ID of the local user who owns the nodes; an unknown name creates that user
     * @param groups the owner's new groups; null to leave them unchanged
     * @param tenant the tenant of the nodes that join; null for none
     */
    public record CreateToken(
            TokenId token,
            NodeRole role,
            @Nullable Instant notBefore,
            Duration ttl,
            int uses,
            SortedSet<String> tags,
            @Nullable Address address,
            boolean ephemeral,
            boolean needsApproval,
            @Nullable Duration grace,
            @Nullable NodeName name,
            @Nullable String description,
            @Nullable String owner,
            @Nullable SortedSet<String> groups,
            @Nullable String tenant)
            implements Command {
        public CreateToken {
            Objects.requireNonNull(token);
            Objects.requireNonNull(role);
            Objects.requireNonNull(ttl);
            Objects.requireNonNull(tags);
            if (tenant != null) {
                TenantName.requireValid(tenant);
            }
        }
    }

    /**
     * Revokes a join token so that no more nodes can join with it.
     *
     * @param cascade whether to also quarantine every node that joined with the token, except the last active manager
     */
    public record RevokeToken(TokenId token, boolean cascade) implements Command {
        public RevokeToken {
            Objects.requireNonNull(token);
        }
    }
}
