package io.wgfabric.api.security;

import java.util.Objects;

/**
 * The principal that submits a command, used for authorization and in the audit log.
 *
 * @param id the principal's ID within that kind, 1 to {@link #MAX_LENGTH} characters; for a join, the token ID
 * @param from the network address that the request came from; empty if it originated in this process
 */
public record Actor(Kind kind, String id, String from) {
    /** The maximum length of an ID or source address, in characters. */
    public static final int MAX_LENGTH = 64;

    public Actor {
        Objects.requireNonNull(kind);
        if (id.isEmpty() || id.length() > MAX_LENGTH) {
            throw new IllegalArgumentException("caller ID must be 1 to 64 characters long");
        }
        if (from.length() > MAX_LENGTH) {
            throw new IllegalArgumentException("the caller's network address must be at most 64 characters long");
        }
    }

    public enum Kind {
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
        /** A user who signed in through the identity provider. The ID has the form {@code ACCESS:NAME}. */
        PERSON
    }

    public static Actor system(String id) {
        return new Actor(Kind.SYSTEM, id, "");
    }

    /**
     * Returns the actor for a signed-in user whose access level a manager has verified. The ID is truncated to
     * {@link #MAX_LENGTH} characters.
     */
    public static Actor user(Operator.AccessLevel access, String name, String from) {
        String id = access.text() + ":" + name;
        return new Actor(Kind.PERSON, id.substring(0, Math.min(id.length(), MAX_LENGTH)), from);
    }

    public static Actor application(String id) {
        return new Actor(Kind.APPLICATION, id, "");
    }
}
