package io.wgfabric.core.internal.fuzz;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.Random;

/** Mutates a compact JWS for fuzzing. It changes one part or the list of parts (RFC 7515 section 7.1). */
final class JwsFuzzMutation implements FuzzMutation {
    private static final String[] HEADERS = {
        "{\"alg\":\"none\"}",
        "{\"alg\":\"HS256\",\"typ\":\"wgfabric-join+jwt\"}",
        "{\"alg\":\"EdDSA\",\"crit\":[\"exp\"],\"exp\":1}",
        "{\"alg\":\"EdDSA\",\"b64\":false,\"crit\":[\"b64\"],\"typ\":\"wgfabric-join+jwt\"}",
        "{\"alg\":\"EdDSA\",\"zip\":\"DEF\",\"typ\":\"wgfabric-join+jwt\"}",
        "{\"alg\":\"EdDSA\",\"jwk\":{\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"x\":\"AA\"},\"typ\":\"wgfabric-join+jwt\"}",
        "{\"alg\":\"PBES2-HS256+A128KW\",\"enc\":\"A128GCM\",\"p2c\":2147483647,\"p2s\":\"AA\"}",
        "{\"alg\":\"EdDSA\",\"x5c\":[],\"typ\":\"wgfabric-netmap+jws\"}"
    };

    private final JsonFuzzMutation json = new JsonFuzzMutation();
    private final ByteFuzzMutation bytes = new ByteFuzzMutation();

    @Override
    public byte[] mutate(Random random, byte[] input, byte[] donor) {
        String[] parts = new String(input, StandardCharsets.UTF_8).split("\\.", -1);
        String[] donorParts = new String(donor, StandardCharsets.UTF_8).split("\\.", -1);
        int part = random.nextInt(parts.length);
        switch (random.nextInt(8)) {
            case 0 -> parts[part] = donorParts[Math.min(part, donorParts.length - 1)];
            case 1 -> parts[part] = "";
            // Vary the number of parts; a JWE has two more (RFC 7516).
            case 2 -> parts = resized(parts, 1 + random.nextInt(7));
            case 3 -> parts[0] = encode(HEADERS[random.nextInt(HEADERS.length)].getBytes(StandardCharsets.UTF_8));
            default -> parts[part] = encode(mutatePart(random, part, decode(parts[part]), donor));
        }
        byte[] mutated = String.join(".", parts).getBytes(StandardCharsets.UTF_8);
        return mutated.length <= MAX_BYTES ? mutated : input;
    }

    private byte[] mutatePart(Random random, int part, byte[] content, byte[] donor) {
        return part == 2 ? bytes.mutate(random, content, donor) : json.mutate(random, content, donor);
    }

    private static String[] resized(String[] parts, int count) {
        String[] resized = Arrays.copyOf(parts, count);
        for (int i = parts.length; i < count; i++) {
            resized[i] = "AA";
        }
        return resized;
    }

    private static String encode(byte[] content) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(content);
    }

    private static byte[] decode(String part) {
        try {
            return Base64.getUrlDecoder().decode(part);
        } catch (IllegalArgumentException e) {
            return part.getBytes(StandardCharsets.UTF_8);
        }
    }
}
