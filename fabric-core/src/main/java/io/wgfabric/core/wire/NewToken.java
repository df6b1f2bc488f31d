package io.wgfabric.core.wire;

import io.wgfabric.api.Address;
import io.wgfabric.api.Command;
import io.wgfabric.api.Limits;
import io.wgfabric.api.RejectedException;
import io.wgfabric.api.Rejection;
import io.wgfabric.api.Role;
import io.wgfabric.api.TokenId;
import io.wgfabric.core.state.InternalCommand;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Stream;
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

    /** Begins the wish for a token that admits one peer within an hour, unless the builder is told otherwise. */
    public static Builder builder() {
        return new Builder();
    }

    /** Returns this wish with one more tag. */
    public NewToken withTag(String tag) {
        List<String> more = Stream.concat(Stream.ofNullable(tags).flatMap(List::stream), Stream.of(tag))
                .toList();
        return new NewToken(role, ttlSeconds, uses, more, address, ephemeral, notBefore, needsApproval, graceSeconds);
    }

    /** Puts a wish together. The values are checked when the token is issued; {@link Limits} has the bounds. */
    public static final class Builder {
        private Role role = Role.PEER;
        private @Nullable Long ttlSeconds;
        private @Nullable Integer uses;
        private @Nullable List<String> tags;
        private @Nullable Address address;
        private @Nullable Instant notBefore;
        private @Nullable Boolean needsApproval;
        private @Nullable Long graceSeconds;

        private Builder() {}

        /** Sets the role of the nodes that it admits. */
        public Builder role(Role admitted) {
            role = admitted;
            return this;
        }

        /** Sets how long it admits, in whole seconds. */
        public Builder ttl(Duration ttl) {
            ttlSeconds = ttl.toSeconds();
            return this;
        }

        /**
         * Sets how many nodes it admits.
         *
         * @throws IllegalArgumentException if that is less than one, so that an empty order never admits everybody
         */
        public Builder uses(int nodes) {
            if (nodes < 1) {
                throw new IllegalArgumentException("a token admits at least one node; for any number call unlimited()");
            }
            uses = nodes;
            return this;
        }

        /** Lets it admit any number of nodes. */
        public Builder unlimited() {
            uses = 0;
            return this;
        }

        /** Sets the tags that its nodes get. */
        public Builder tags(String... all) {
            tags = List.of(all);
            return this;
        }

        /** Sets the address that its one node gets. */
        public Builder address(Address fixed) {
            address = fixed;
            return this;
        }

        /** Sets the time from which it admits. */
        public Builder notBefore(Instant begin) {
            notBefore = begin;
            return this;
        }

        /** Lets each of its nodes wait for {@link Command.ApproveNode}. */
        public Builder needsApproval() {
            needsApproval = true;
            return this;
        }

        /** Has each of its nodes removed once it has been away for this long. */
        public Builder ephemeral(Duration grace) {
            graceSeconds = grace.toSeconds();
            return this;
        }

        public NewToken build() {
            return new NewToken(
                    role.text(),
                    ttlSeconds,
                    uses,
                    tags,
                    address,
                    graceSeconds != null,
                    notBefore,
                    needsApproval,
                    graceSeconds);
        }
    }

    /**
     * Returns the command that makes the token.
     *
     * @throws RejectedException that names the field which has no such value
     */
    public InternalCommand.CreateToken command(TokenId id) {
        if (tags != null && tags.stream().anyMatch(Objects::isNull)) {
            throw invalid("field 'tags': a tag is a text");
        }
        return new InternalCommand.CreateToken(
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
