package io.wgfabric.manager.rest;

import io.wgfabric.api.Bytes;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The sessions at the web page of this manager, and the links that open one. They are in its memory alone, by the hash
 * of their secrets, and end with the process. Each use asks again who the holder is, so the session of a revoked
 * operator ends wherever it was opened. Thread-safe.
 */
final class Sessions {
    /**
     * The name of the cookie. A browser accepts this prefix only over TLS, and only for this host (RFC 6265bis section
     * 4.1.3.2).
     */
    static final String COOKIE = "__Host-fabric";

    /** The time without use after which a session ends. */
    static final Duration IDLE = Duration.ofMinutes(30);

    /** The time after which a session ends in any case. */
    static final Duration LIFE = Duration.ofHours(12);

    /** The time in which a link has to be opened. */
    static final Duration LINK_LIFE = Duration.ofMinutes(5);

    /** The most sessions of one holder; one more ends his oldest, so that nobody can take the room of others. */
    static final int OF_OPERATOR = 8;

    /** The most sessions of all holders; one more ends the oldest. */
    private static final int MOST = 10_000;

    private static final int SECRET_BYTES = 32;
    private static final SecureRandom RANDOM = new SecureRandom();

    /** The operator or person whom a session belongs to. */
    interface Holder {
        String id();

        /** Returns him as he is now; {@link Caller.Nobody} once he has no access any more. */
        Caller caller(String from);

        /** Returns whether {@link #caller} may wait for another machine. */
        default boolean mayWait() {
            return false;
        }
    }

    private record Session(Holder holder, Instant opened, Instant used) {
        Instant ends() {
            Instant idle = used.plus(IDLE);
            Instant end = opened.plus(LIFE);
            return idle.isBefore(end) ? idle : end;
        }
    }

    private record Link(Holder holder, Instant ends) {}

    private final InstantSource clock;

    /** The sessions by the hash of their secret, the oldest first. */
    private final Map<Bytes, Session> sessions = new LinkedHashMap<>();

    private final Map<Bytes, Link> links = new HashMap<>();

    Sessions(InstantSource clock) {
        this.clock = clock;
    }

    static String newSecret() {
        byte[] secret = new byte[SECRET_BYTES];
        RANDOM.nextBytes(secret);
        return Base64.getUrlEncoder().withoutPadding().encodeToString(secret);
    }

    /** @return the secret that the browser shows from now on; it is kept nowhere else */
    synchronized String open(Holder holder) {
        Instant now = clock.instant();
        sessions.values().removeIf(session -> !now.isBefore(session.ends()));
        List<Bytes> own = sessions.entrySet().stream()
                .filter(entry -> entry.getValue().holder().id().equals(holder.id()))
                .map(Map.Entry::getKey)
                .toList();
        if (own.size() >= OF_OPERATOR) {
            sessions.remove(own.get(0));
        } else if (sessions.size() >= MOST) {
            sessions.remove(sessions.keySet().iterator().next());
        }
        String secret = newSecret();
        sessions.put(hash(secret), new Session(holder, now, now));
        return secret;
    }

    /** Returns the holder of a session that has not ended; this counts as a use. */
    synchronized Optional<Holder> find(String secret) {
        Instant now = clock.instant();
        return Optional.ofNullable(sessions.computeIfPresent(
                        hash(secret),
                        (key, session) -> now.isBefore(session.ends())
                                ? new Session(session.holder(), session.opened(), now)
                                : null))
                .map(Session::holder);
    }

    /** Returns when the session ends if it is not used again. */
    synchronized Optional<Instant> ends(String secret) {
        return Optional.ofNullable(sessions.get(hash(secret))).map(Session::ends);
    }

    synchronized void close(String secret) {
        sessions.remove(hash(secret));
    }

    /** Returns the code of a new link; the holder's link before it is good for nothing from now on. */
    synchronized String link(Holder holder) {
        Instant now = clock.instant();
        links.values()
                .removeIf(
                        link -> !now.isBefore(link.ends()) || link.holder().id().equals(holder.id()));
        String code = newSecret();
        links.put(hash(code), new Link(holder, now.plus(LINK_LIFE)));
        return code;
    }

    /** Uses a link up, and returns its holder; empty if it was used, has ended or never was. */
    synchronized Optional<Holder> redeem(String code) {
        return Optional.ofNullable(links.remove(hash(code)))
                .filter(link -> clock.instant().isBefore(link.ends()))
                .map(Link::holder);
    }

    /** Hashes a secret. A long random value needs no comparison in constant time once it is hashed. */
    private static Bytes hash(String secret) {
        return Bytes.sha256(secret.getBytes(StandardCharsets.US_ASCII));
    }
}
