package io.wgfabric.core.internal.tokens;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.CommandRejectedException;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.TenantName;
import io.wgfabric.api.internal.requests.CreateTokenRequest;
import io.wgfabric.api.internal.state.Token;
import io.wgfabric.api.tokens.TokenInfo;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.keys.ClusterKeyring;
import io.wgfabric.core.internal.replica.DeterministicIdGenerator;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.core.internal.replica.RequestExecutor;
import io.wgfabric.core.internal.tokens.TokenCommands.CreateToken;
import io.wgfabric.core.internal.tokens.TokenCommands.RevokeToken;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Creates join tokens in the replicated state, and signs them with the token key. */
public final class TokenIssuer {
    /** A new token. Its secret {@code text} is not stored. */
    public record SignedToken(TokenInfo token, String text) {
        @Override
        public String toString() {
            return "SignedToken[" + token.id() + "]";
        }
    }

    private static final long MAX_SECONDS = Duration.ofDays(10_000).toSeconds();

    private final FabricStateReplica fabric;
    private final RequestExecutor requests;
    private final ClusterKeyring keyring;

    public TokenIssuer(FabricStateReplica fabric, RequestExecutor requests, ClusterKeyring keyring) {
        this.fabric = fabric;
        this.requests = requests;
        this.keyring = keyring;
    }

    public CompletionStage<SignedToken> issue(Actor actor, RequestId request, CreateTokenRequest spec) {
        Objects.requireNonNull(actor, "actor");
        Objects.requireNonNull(request, "request");
        Objects.requireNonNull(spec, "spec");
        TokenId id = DeterministicIdGenerator.token(keyring.cluster(), actor.id(), request);
        return requests.write(actor, request, () -> toCommand(id, spec), view -> {
            Token token = view.token(id).orElseThrow();
            return new SignedToken(info(token), keyring.signToken(view, token));
        });
    }

    public CompletionStage<TokenInfo> revoke(Actor actor, RequestId request, TokenId token, boolean cascade) {
        Command revoke = new RevokeToken(token, cascade);
        return requests.write(
                actor,
                request,
                () -> revoke,
                view -> view.token(token)
                        .map(this::info)
                        .orElseThrow(() -> RequestExecutor.rejection(
                                ProblemType.TOKEN_UNKNOWN,
                                "token " + token + " was revoked, and has since been deleted")));
    }

    private TokenInfo info(Token token) {
        return token.toInfo(fabric.time());
    }

    private static CreateToken toCommand(TokenId id, CreateTokenRequest spec) {

        return new CreateToken(
                id,
                parseRole(spec.role()),
                spec.notBefore(),
                spec.ttlSeconds() == null ? Duration.ofHours(1) : positiveDuration("ttlSeconds", spec.ttlSeconds()),
                Objects.requireNonNullElse(spec.uses(), 1),
                toSet("tags", Objects.requireNonNullElse(spec.tags(), List.of())),
                spec.address(),
                Boolean.TRUE.equals(spec.ephemeral()),
                Boolean.TRUE.equals(spec.needsApproval()),
                spec.graceSeconds() == null ? null : positiveDuration("graceSeconds", spec.graceSeconds()),
                spec.name(),
                spec.description(),
                spec.owner(),
                spec.groups() == null ? null : toSet("groups", spec.groups()),
                parseTenant(spec.tenant()));
    }

    private static @Nullable String parseTenant(@Nullable String tenant) {
        try {
            return tenant == null ? null : TenantName.requireValid(tenant);
        } catch (IllegalArgumentException e) {
            throw invalid("field 'tenant': " + e.getMessage());
        }
    }

    private static SortedSet<String> toSet(String field, List<String> values) {
        if (values.stream().anyMatch(Objects::isNull)) {
            throw invalid("field '" + field + "': each entry must be a string");
        }
        return new TreeSet<>(values);
    }

    private static NodeRole parseRole(@Nullable String role) {
        try {
            return NodeRole.parse(Objects.toString(role, ""));
        } catch (IllegalArgumentException e) {
            throw invalid("field 'role': " + e.getMessage());
        }
    }

    private static Duration positiveDuration(String field, long seconds) {
        if (seconds < 1 || seconds > MAX_SECONDS) {
            throw invalid("field '" + field + "' must be between 1 and " + MAX_SECONDS + " seconds");
        }
        return Duration.ofSeconds(seconds);
    }

    private static CommandRejectedException invalid(String message) {
        return RequestExecutor.rejection(ProblemType.INVALID, message);
    }
}
