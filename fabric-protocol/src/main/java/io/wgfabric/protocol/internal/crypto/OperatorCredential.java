package io.wgfabric.protocol.internal.crypto;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.protocol.internal.codec.Json;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.Optional;

/**
 * An operator's API credential, {@code wgfop.ID.SECRET}, with a secret of 32 random bytes. The state stores only the
 * secret's hash; a plain hash suffices because the secret is too long to brute-force.
 */
public final class OperatorCredential {
    public static final String PREFIX = "wgfop.";

    private static final int SECRET_BYTES = 32;
    private static final int MAX_LENGTH = 128;

    private final OperatorId id;
    private final byte[] secret;

    private OperatorCredential(OperatorId id, byte[] secret) {
        this.id = id;
        this.secret = secret;
    }

    public static OperatorCredential generate() {
        SecureRandom random = new SecureRandom();
        byte[] secret = new byte[SECRET_BYTES];
        random.nextBytes(secret);
        return new OperatorCredential(OperatorId.of(random.nextLong()), secret);
    }

    public static Optional<OperatorCredential> parse(String text) {
        String[] parts = text.startsWith(PREFIX) && text.length() <= MAX_LENGTH
                ? text.substring(PREFIX.length()).split("\\.", -1)
                : new String[0];
        if (parts.length != 2 || !OperatorId.isValid(parts[0])) {
            return Optional.empty();
        }
        try {
            byte[] secret = Base64.getUrlDecoder().decode(parts[1]);
            return secret.length == SECRET_BYTES
                    ? Optional.of(new OperatorCredential(new OperatorId(parts[0]), secret))
                    : Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    public OperatorId id() {
        return id;
    }

    public Bytes hash() {
        return Bytes.sha256(secret);
    }

    /** Returns whether this credential's ID and secret match the stored ones. Secrets are compared in constant time. */
    public boolean authenticates(Operator operator) {
        return id.equals(operator.id())
                && MessageDigest.isEqual(hash().toArray(), operator.secretHash().toArray());
    }

    /** Returns the credential including its secret, to be shown to the user once. */
    public String reveal() {
        return PREFIX + id + "." + Base64.getUrlEncoder().withoutPadding().encodeToString(secret);
    }

    @Override
    public String toString() {
        return "OperatorCredential[" + id + "]";
    }

    /** Rejects a value that every viewer will be able to read, if a credential was pasted into it by mistake. */
    public static void requireAbsent(String subject, Object value) {
        if (Json.mapper().writeValueAsString(value).contains(PREFIX)) {
            throw new IllegalArgumentException(subject
                    + " must not contain an operator credential; remove the value that starts with '" + PREFIX + "'");
        }
    }
}
