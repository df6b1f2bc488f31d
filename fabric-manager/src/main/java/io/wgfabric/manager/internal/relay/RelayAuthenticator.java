package io.wgfabric.manager.internal.relay;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import io.wgfabric.protocol.internal.relay.StunMessage;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;

/**
 * Answers the STUN Binding requests with which nodes register over UDP. A request is signed with the node's relay key.
 * It must also echo a nonce (RFC 8489 section 9.2), which proves that the node receives at the source address, so that
 * a forged address cannot redirect frames. A nonce is valid for one registration, so a replay cannot either.
 * Anything else gets no response. Stateless and thread-safe.
 */
final class RelayAuthenticator {

    private static final int NONCE_BYTES = 16;

    /** A nonce is valid for the period in which it was issued and for the next. */
    private static final long NONCE_PERIOD_MILLIS = Duration.ofMinutes(10).toMillis();

    private final Bytes nonceSecret = Bytes.of(SecretCipher.generateKey());
    private final RelayKeyIssuer keys;

    /** @param registered false if the response only carries a new nonce */
    record Result(Bytes response, boolean registered) {}

    RelayAuthenticator(RelayKeyIssuer keys) {
        this.keys = keys;
    }

    /** @param registration the number of the node's last registration; the caller increments it after a success */
    Optional<Result> authenticate(
            StunMessage request, NodeId node, Endpoint source, long registration, long nowMillis) {
        Bytes key = keys.keyOf(node);
        if (request.type() != StunMessage.REQUEST || !request.isSignedWith(key)) {
            return Optional.empty();
        }
        long period = Math.floorDiv(nowMillis, NONCE_PERIOD_MILLIS);
        byte[] current = nonce(node, source, registration, period);
        boolean valid = request.attribute(StunMessage.NONCE)
                .filter(nonce -> MessageDigest.isEqual(nonce.toArray(), current)
                        || MessageDigest.isEqual(nonce.toArray(), nonce(node, source, registration, period - 1)))
                .isPresent();
        StunMessage.Builder response = valid
                ? StunMessage.builder(StunMessage.SUCCESS, request.transaction())
                        .mappedAddress(source)
                : StunMessage.builder(StunMessage.ERROR, request.transaction()).error(StunMessage.STALE_NONCE);
        byte[] next = valid ? nonce(node, source, registration + 1, period) : current;
        return Optional.of(
                new Result(Bytes.of(response.add(StunMessage.NONCE, next).sign(key)), valid));
    }

    private byte[] nonce(NodeId node, Endpoint source, long registration, long period) {
        byte[] input = (node + " " + source + " " + registration + " " + period).getBytes(StandardCharsets.US_ASCII);
        return HexFormat.of()
                .formatHex(StunMessage.hmac(nonceSecret, input), 0, NONCE_BYTES / 2)
                .getBytes(StandardCharsets.US_ASCII);
    }
}
