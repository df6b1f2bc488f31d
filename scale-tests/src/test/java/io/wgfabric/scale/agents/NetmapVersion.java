package io.wgfabric.scale.agents;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.netmap.NetmapVerifier;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import io.wgfabric.protocol.internal.netmap.VerifiedNetmap;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a simulated agent remembers of its netmap. It is read from the start of the last delta without verifying it, because
 * one machine cannot do the work of thousands of nodes.
 *
 * @param signer the signer's {@code x5t#S256}; empty if the agent needs a full netmap
 */
public record NetmapVersion(StateVersion version, String signer, Bytes digest) {
    private static final Pattern DELTA_START =
            Pattern.compile("\"epoch\":(\\d+),\"revision\":(\\d+),\"previous\":\\d+,\"digest\":(\"[^\"]+\")");

    static NetmapVersion of(VerifiedNetmap netmap) {
        return new NetmapVersion(netmap.stateVersion(), netmap.signer(), netmap.digest());
    }

    /** Only a delta states the digest, so a netmap without one is verified after all. */
    static NetmapVersion of(SignedNetmap signed, NetmapVerifier verifier) {
        if (signed.deltas().isEmpty()) {
            return of(verifier.verify(signed, 1));
        }
        byte[] header = Base64.getUrlDecoder()
                .decode(signed.base().substring(0, signed.base().indexOf('.')));
        String certificate = Json.mapper().readTree(header).path("x5c").path(0).asString("");
        byte[] thumbprint =
                Bytes.sha256(Base64.getDecoder().decode(certificate)).toArray();
        return ofDelta(
                signed.deltas().get(signed.deltas().size() - 1),
                Base64.getUrlEncoder().withoutPadding().encodeToString(thumbprint));
    }

    static NetmapVersion ofDelta(String line, String signer) {
        Matcher fields = DELTA_START.matcher(line);
        if (!fields.find()) {
            throw new CryptoException("cannot find the version and the digest of a netmap delta");
        }
        return new NetmapVersion(
                new StateVersion(Long.parseLong(fields.group(1)), new Revision(Long.parseLong(fields.group(2)))),
                signer,
                Json.mapper().readValue(fields.group(3), Bytes.class));
    }

    String toQueryString() {
        return "?epoch=" + version.epoch() + "&revision=" + version.revision()
                + (signer.isEmpty() ? "" : "&signer=" + signer + "&digest=" + digest.hex());
    }

    NetmapVersion withoutSigner() {
        return new NetmapVersion(version, "", digest);
    }
}
