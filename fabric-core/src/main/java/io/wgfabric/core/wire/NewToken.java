package io.wgfabric.core.wire;

import io.wgfabric.api.Address;
import io.wgfabric.api.Command;
import io.wgfabric.api.RejectedException;
import io.wgfabric.api.Rejection;
import io.wgfabric.api.Role;
import io.wgfabric.api.TokenId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A wish for a token, from an application or as the body of {@code POST /v1/tokens}.
 * Everything but the role may be left out.
 *
 * @param role {@code peer} or {@code mgmt}
 * @param ttlSeconds an hour if left out
 * @param uses one if left out; 0 for any number
 * @param notBefore from when it admits, ISO 8601; from now on if left out
 * @param needsApproval whether its nodes wait for an operator's approval
 * @param graceSeconds how long its ephemeral nodes may be away
 */
public record NewToken(
        String role,
        @Nullable Long ttlSeconds,
        @Nullable Integer uses,
        @Nullable List<String> tags,
        @Nullable Address address,
        @Nullable Boolean ephemeral,
        @Nullable Instant notBefore,
        @Nullable Boolean needsApproval,
        @Nullable Long graceSeconds) {

    private static final long LONGEST_SECONDS = Duration.ofDays(10_000).toSeconds();

    /** Returns the wish for a token that admits this many nodes from now on, 0 for any number. */
    public static NewToken of(Role role, Duration ttl, int uses) {
        return new NewToken(role.text(), ttl.toSeconds(), uses, null, null, null, null, null, null);
    }

    /**
     * Returns the command that makes the token.
     *
     * @throws RejectedException that names the field which has no such value
     */
    public Command.CreateToken command(TokenId id) {
        if (tags != null && tags.stream().anyMatch(Objects::isNull)) {
            throw invalid("field 'tags': a tag is a text");
        }
        return new Command.CreateToken(
                id,
                parsedRole(),
                notBefore,
                ttlSeconds == null ? Duration.ofHours(1) : ahead("ttlSeconds", ttlSeconds),
                uses == null ? 1 : uses,
                new TreeSet<>(tags == null ? List.of() : tags),
                address,
                Boolean.TRUE.equals(ephemeral),
                needsApproval,
                graceSeconds == null ? null : ahead("graceSeconds", graceSeconds));
    }

    private Role parsedRole() {
        try {
            return Role.parse(Objects.toString(role, ""));
        } catch (IllegalArgumentException e) {
            throw invalid("field 'role': " + e.getMessage());
        }
    }

    private static Duration ahead(String field, long seconds) {
        if (seconds < 1 || seconds > LONGEST_SECONDS) {
            throw invalid("field '" + field + "' is a number of seconds that lies ahead");
        }
        return Duration.ofSeconds(seconds);
    }

    private static RejectedException invalid(String message) {
        return new RejectedException(new Rejection(Rejection.Reason.INVALID, message));
    }
}
