package io.wgfabric.peer.internal.proxy;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;

/** The username and password that a SOCKS5 proxy requires (RFC 1929). */
public record SocksCredential(String username, String password) {
    private static final int PASSWORD_BYTES = 16;

    public static SocksCredential random() {
        byte[] password = new byte[PASSWORD_BYTES];
        new SecureRandom().nextBytes(password);
        return new SocksCredential("fabric", HexFormat.of().formatHex(password));
    }

    boolean matches(String otherUsername, String otherPassword) {
        return username.equals(otherUsername)
                && MessageDigest.isEqual(
                        password.getBytes(StandardCharsets.UTF_8), otherPassword.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public String toString() {
        return username;
    }
}
