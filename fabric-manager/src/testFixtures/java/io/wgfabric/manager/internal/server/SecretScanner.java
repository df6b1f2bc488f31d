package io.wgfabric.manager.internal.server;

import io.wgfabric.protocol.internal.crypto.KeyPairs;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.interfaces.ECPrivateKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Scans content for registered secrets in raw, hexadecimal, Base64 and URL-safe Base64 encoding. */
public final class SecretScanner {
    /** The minimum secret length in bytes. A shorter secret could match by chance. */
    private static final int MIN_BYTES = 12;

    /** The length of a PKCS #8 Ed25519 key in bytes. The private key is at the end (RFC 8410 section 7). */
    private static final int ED25519_PKCS8_BYTES = 48;

    /** The length of the PSK derivation secret in bytes. Every PKCS #8 private key is longer. */
    private static final int PSK_SECRET_BYTES = 32;

    private final Map<String, List<String>> encodings = new TreeMap<>();

    public void register(String name, byte[] secret) {
        if (secret.length < MIN_BYTES) {
            throw new IllegalArgumentException("secret " + name + " is too short to scan for");
        }
        List<String> variants = new ArrayList<>();
        variants.add(latin1(secret));
        String hex = HexFormat.of().formatHex(secret);
        variants.add(hex);
        variants.add(hex.toUpperCase(Locale.ROOT));
        // A secret can start at three offsets in a Base64 group. Trim characters that depend on adjacent bytes.
        for (int shift = 0; shift < 3; shift++) {
            ByteArrayOutputStream shifted = new ByteArrayOutputStream();
            shifted.writeBytes(new byte[shift]);
            shifted.writeBytes(secret);
            for (Base64.Encoder encoder : List.of(Base64.getEncoder(), Base64.getUrlEncoder())) {
                String text = encoder.withoutPadding().encodeToString(shifted.toByteArray());
                variants.add(text.substring(shift == 0 ? 0 : 4, text.length() - 4));
            }
        }
        encodings.put(name, variants);
    }

    public void register(String name, String secret) {
        register(name, secret.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Adds a private key to the secrets to search for. The search uses its raw scalar, which every encoding contains.
     */
    public void registerPrivateKey(String name, byte[] pkcs8) {
        byte[] scalar = pkcs8.length == ED25519_PKCS8_BYTES
                ? pkcs8
                : ((ECPrivateKey) KeyPairs.decodePrivate("EC", pkcs8)).getS().toByteArray();
        register(name, scalar.length > 32 ? Arrays.copyOfRange(scalar, scalar.length - 32, scalar.length) : scalar);
    }

    /** Adds a cluster secret to the values to scan for. It is a private key or a secret from which PSKs are derived. */
    public void registerClusterSecret(String name, byte[] secret) {
        if (secret.length == PSK_SECRET_BYTES) {
            register(name, secret);
        } else {
            registerPrivateKey(name, secret);
        }
    }

    /** Registers the secret part of an operator credential as a secret to search for. */
    public void registerCredential(String name, String credential) {
        register(name, Base64.getUrlDecoder().decode(credential.substring(credential.lastIndexOf('.') + 1)));
    }

    public Set<String> names() {
        return new TreeSet<>(encodings.keySet());
    }

    /** Returns the names of the secrets that occur in the content. */
    public Set<String> scan(byte[] content) {
        String text = latin1(content);
        TreeSet<String> matches = new TreeSet<>();
        encodings.forEach((name, variants) -> {
            if (variants.stream().anyMatch(text::contains)) {
                matches.add(name);
            }
        });
        return matches;
    }

    public Set<String> scan(String content) {
        return scan(content.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the secrets found in the files under a directory, as {@code path: name}. */
    public Set<String> scanDirectory(Path root) throws IOException {
        TreeSet<String> matches = new TreeSet<>();
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                scan(Files.readAllBytes(file)).forEach(name -> matches.add(root.relativize(file) + ": " + name));
            }
        }
        return matches;
    }

    private static String latin1(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }
}
