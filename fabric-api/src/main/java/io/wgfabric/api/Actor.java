package io.wgfabric.api;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.TextEnum;
import io.wgfabric.api.identity.OperatorRole;
import io.wgfabric.api.internal.UserSyntax;
import io.wgfabric.api.internal.state.IdentityProvider;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The principal that submits a command, used for authorization and in the audit log.
 *
 * @param kind the type of principal, which determines the meaning of {@code id}
 * @param id the principal's ID within that kind, 1 to {@link #MAX_LENGTH} characters; for a join, the token ID
 * @param remoteAddress the network address that the request came from; empty if it originated in this process
 * @param user the signed-in user; null for other kinds
 */
public record Actor(
        Kind kind,
        String id,
        String remoteAddress,
        @Nullable User user) {
    /** The maximum length of an ID or source address, in characters. */
    public static final int MAX_LENGTH = 64;

    public Actor {
        Objects.requireNonNull(kind);
        if (id.isEmpty() || id.length() > MAX_LENGTH) {
            throw new IllegalArgumentException("caller ID must be 1 to 64 characters long");
        }
        if (remoteAddress.length() > MAX_LENGTH) {
            throw new IllegalArgumentException("the caller's network address must be at most 64 characters long");
        }
    }

    public Actor(Kind kind, String id, String remoteAddress) {
        this(kind, id, remoteAddress, null);
    }

    /**
     * A user of an identity provider. Only the issuer and subject identify the user (OpenID Connect Core 1.0 section 5.7).
     *
     * @param issuer the issuer URL of the identity provider
     * @param subject the {@code sub} claim
     * @param name a display name, which the user may be able to choose
     * @param role the role at the time of the request; absent for a user who may only manage their own nodes
     */
    public record User(
            String issuer,
            String subject,
            String name,
            @Nullable OperatorRole role) {
        private static final int MAX_SUBJECT_LENGTH = 255;

        public User {

            if (issuer.length() > IdentityProvider.MAX_LENGTH
                    || name.length() > MAX_LENGTH
                    || !isValidSubject(subject)) {
                throw new IllegalArgumentException("the user's issuer, subject or name is too long or malformed");
            }
        }

        /** Returns whether a subject has 1 to 255 printable characters. */
        public static boolean isValidSubject(String subject) {
            return subject.length() <= MAX_SUBJECT_LENGTH && subject.matches("\\P{C}+");
        }

        /** Returns a fixed-length ID that depends only on the issuer and subject. */
        public String id() {
            return idOf(issuer, subject);
        }

        /** Returns the {@link #id} of the user with an issuer and subject. The issuer of a local user is empty. */
        public static String idOf(String issuer, String subject) {
            Bytes hash = Bytes.sha256((issuer + '\n' + subject).getBytes(StandardCharsets.UTF_8));
            return UserSyntax.ID_PREFIX + hash.hex().substring(0, UserSyntax.ID_DIGITS);
        }
    }

    /** The type of principal that submits a command. */
    public enum Kind implements TextEnum {
        /** The cluster itself, for commands that the leader submits automatically. */
        SYSTEM,
        OPERATOR,
        /** A manager. Any client that holds a manager's private key counts as one. */
        MANAGER,
        PEER,
        /** The holder of a join token. */
        TOKEN,
        /** An application that embeds the library. */
        APPLICATION,
        /** A user who signed in through the identity provider. */
        USER
    }

    public static Actor system(String id) {
        return new Actor(Kind.SYSTEM, id, "");
    }

    /** Returns the actor for a signed-in user whose role a manager has verified. */
    public static Actor user(User user, String from) {
        return new Actor(Kind.USER, user.id(), from, user);
    }

    /** Returns the text to display: {@code ROLE:NAME (SUBJECT)} for a user, and otherwise the ID. */
    public String label() {
        if (user == null) {
            return id;
        }
        return (user.role() == null ? "user" : user.role().text()) + ":" + user.name() + " (" + user.subject() + ")";
    }

    public static Actor application(String id) {
        return new Actor(Kind.APPLICATION, id, "");
    }
}
