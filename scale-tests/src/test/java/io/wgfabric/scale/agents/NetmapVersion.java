package io.wgfabric.scale.agents;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import io.wgfabric.protocol.internal.netmap.SignedNetmapDelta;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/**
 * The version of a simulated agent's network configuration (netmap). It is parsed without verifying the signature,
 * because one process cannot do the work of thousands of nodes.
 *
 * @param signer the signer's {@code x5t#S256}
 */
public record NetmapVersion(long epoch, long revision, String signer) {
    static final NetmapVersion NONE = new NetmapVersion(0, 0, "");

    private static final String EPOCH_FIELD = "\"epoch\":";
    private static final String REVISION_FIELD = "\"revision\":";

    /** The number of leading Base64 characters to decode when reading a netmap's version. A multiple of 4. */
    private static final int PREFIX_LENGTH = 400;

    static NetmapVersion of(SignedNetmap signed) {
        String[] parts = signed.base().split("\\.", -1);
        String header = new String(Base64.getUrlDecoder().decode(parts[0]), StandardCharsets.UTF_8);
        String certificate = Json.mapper().readTree(header).path("x5c").path(0).asString("");
        String payload = parts[1].substring(0, Math.min(PREFIX_LENGTH, parts[1].length()));
        String prefix = new String(Base64.getUrlDecoder().decode(payload), StandardCharsets.UTF_8);
        NetmapVersion version = new NetmapVersion(
                parseLongField(prefix, EPOCH_FIELD), parseLongField(prefix, REVISION_FIELD), thumbprint(certificate));
        for (String delta : signed.deltas()) {
            version = version.afterDelta(delta);
        }
        return version;
    }

    /** Returns the JSON payload of a signed full netmap. Later deltas are not applied. */
    static String payload(SignedNetmap signed) {
        return new String(Base64.getUrlDecoder().decode(signed.base().split("\\.", -1)[1]), StandardCharsets.UTF_8);
    }

    /** Returns the netmap version that results from a delta. {@code delta} is a raw line of the update stream. */
    NetmapVersion afterDelta(String delta) {
        String payload = SignedNetmapDelta.parse(delta).payload();
        return new NetmapVersion(parseLongField(payload, EPOCH_FIELD), parseLongField(payload, REVISION_FIELD), signer);
    }

    private static long parseLongField(String json, String field) {
        int start = json.indexOf(field) + field.length();
        int end = start;
        while (end < json.length() && Character.isDigit(json.charAt(end))) {
            end++;
        }
        if (start < field.length() || end == start) {
            throw new CryptoException("cannot read the netmap's version: JSON field 'epoch' or 'revision' is missing");
        }
        return Long.parseLong(json, start, end, 10);
    }

    private static String thumbprint(String certificate) {
        byte[] hash = Bytes.sha256(Base64.getDecoder().decode(certificate)).toArray();
        return Base64.getUrlEncoder().withoutPadding().encodeToString(hash);
    }

    String toQueryString() {
        String signerParameter = signer.isEmpty() ? "" : "&signer=" + signer;
        return epoch == 0 ? "" : "?epoch=" + epoch + "&revision=" + revision + signerParameter;
    }

    /** Returns a version that makes a manager send a full netmap instead of a delta. */
    NetmapVersion withoutSigner() {
        return new NetmapVersion(epoch, revision, "");
    }
}
