package io.wgfabric.api;

import java.util.Objects;

/**
 * An actor is the one who asks, for authorization and audit.
 *
 * @param kind the kind of actor
 * @param id its id within that kind; for a join, the token's id
 * @param from the network address it asked from, or empty for the process itself
 */
public record Actor(Kind kind, String id, String from) {
    /** The greatest length of an id or an address, in characters. */
    public static final int MAX_LENGTH = 64;

    public Actor {
        Objects.requireNonNull(kind);
        if (id.isEmpty() || id.length() > MAX_LENGTH || from.length() > MAX_LENGTH) {
            throw new IllegalArgumentException("an actor has an id and an address of at most 64 characters each");
        }
    }

    public enum Kind {
        /** The fabric itself, for what the leader does unasked. */
        SYSTEM,
        OPERATOR,
        /** A management node, or somebody who has its key. */
        MANAGER,
        PEER,
        /** Anybody who holds a join token. */
        TOKEN,
        /** An application that embeds the library. */
        APPLICATION,
        /** A person who has signed in at the identity provider; the id is his access, a colon, and his name. */
        PERSON
    }

    public static Actor system(String id) {
        return new Actor(Kind.SYSTEM, id, "");
    }

    /** Returns a person with the access that a manager has found for him; a long name is cut. */
    public static Actor person(Operator.Access access, String name, String from) {
        String id = access.text() + ":" + name;
        return new Actor(Kind.PERSON, id.substring(0, Math.min(id.length(), MAX_LENGTH)), from);
    }

    public static Actor application(String id) {
        return new Actor(Kind.APPLICATION, id, "");
    }
}
