package io.wgfabric.protocol.internal.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.net.Endpoint;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the STUN codec with the RFC 5769 test vectors and with malformed input. */
class StunMessageTest {
    private static final Endpoint V4 = Endpoint.parse("192.0.2.1:32853");
    private static final Endpoint V6 = Endpoint.parse("[2001:db8:1234:5678:11:2233:4455:6677]:32853");
    private static final Bytes KEY = Bytes.sha256();
    private static final Bytes TRANSACTION = Bytes.parseHex("b7e7a701bc34d686fa87dfae");

    /** The sample STUN request from RFC 5769 section 2.1, with the comprehension-required attribute PRIORITY. */
    private static final byte[] REQUEST = hex("000100582112a442b7e7a701bc34d686fa87dfae"
            + "802200105354554e207465737420636c69656e74"
            + "002400046e0001ff"
            + "80290008932ff9b151263b36"
            + "00060009657674 6a3a68367659202020"
            + "000800149aeaa70cbfd8cb56781ef2b5b2d3f249c1b571a2"
            + "80280004e57a3bcf");

    /** The sample IPv4 STUN response from RFC 5769 section 2.2. */
    private static final byte[] RESPONSE_V4 = hex("0101003c2112a442b7e7a701bc34d686fa87dfae"
            + "8022000b7465737420766563746f7220"
            + "002000080001a147e112a643"
            + "000800142b91f599fd9e90c38c7489f92af9ba53f06be7d7"
            + "80280004c07d4c96");

    /** The sample IPv6 STUN response from RFC 5769 section 2.3. */
    private static final byte[] RESPONSE_V6 = hex("010100482112a442b7e7a701bc34d686fa87dfae"
            + "8022000b7465737420766563746f7220"
            + "002000140002a1470113a9faa5d3f179bc25f4b5bed2b9d9"
            + "00080014a382954e4be67bf11784c97c8292c275bfe3ed41"
            + "80280004c8fb0b4c");

    /** The sample STUN request from RFC 5769 section 2.4, with long-term credentials and no fingerprint. */
    private static final byte[] LONG_TERM_REQUEST = hex("000100602112a44278ad3433c6ad72c029da412e"
            + "00060012e3839ee38388e383aae38383e382afe382b90000"
            + "0015001c662f2f3439396b3935346436 4f4c33346f4c394653547679363473 41"
            + "0014000b6578616d706c652e6f726700"
            + "00080014f67024656dd64a3e02b8e0712e85c9a28ca89666");

    private static Optional<Endpoint> mappedAddress(byte[] datagram) {
        return StunMessage.parse(datagram).flatMap(StunMessage::mappedAddress);
    }

    private static byte[] hex(String text) {
        return HexFormat.of().parseHex(text.replace(" ", ""));
    }

    @Test
    void parsesSampleResponses() {
        assertEquals(Optional.of(V4), mappedAddress(RESPONSE_V4));
        assertEquals(Optional.of(V6), mappedAddress(RESPONSE_V6));
    }

    @Test
    void fingerprintDetectsAnyBitFlip() {
        int fingerprint = 8 * (RESPONSE_V6.length - 8);
        for (int bit = 0; bit < 8 * RESPONSE_V6.length; bit++) {
            if (bit >= fingerprint && bit < fingerprint + 16) {
                // Flipping a bit of the type turns FINGERPRINT into a different, optional attribute.
                continue;
            }
            byte[] altered = RESPONSE_V6.clone();
            altered[bit / 8] ^= (byte) (1 << bit % 8);
            assertEquals(Optional.empty(), mappedAddress(altered), "flipped bit " + bit);
        }
    }

    @Test
    void parsesSampleRequest() {
        StunMessage request = StunMessage.parse(REQUEST).orElseThrow();
        assertEquals(StunMessage.REQUEST, request.type());
        assertEquals(TRANSACTION, request.transaction());
        assertEquals("evtj:h6vY", request.username());
    }

    @Test
    void signedResponseSurvivesRoundTrip() {
        for (Endpoint from : List.of(V4, V6)) {
            byte[] response = StunMessage.builder(StunMessage.SUCCESS, TRANSACTION)
                    .mappedAddress(from)
                    .sign(KEY);
            assertEquals(Optional.of(from), mappedAddress(response));
            assertTrue(StunMessage.parse(response).orElseThrow().isSignedWith(KEY));
            assertFalse(StunMessage.parse(response).orElseThrow().isSignedWith(TRANSACTION));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "00010000",
                "000100002112a442b7e7a701bc34d686fa87df",
                "000100002112a443b7e7a701bc34d686fa87dfae", // no magic cookie (RFC 3489)
                "000100042112a442b7e7a701bc34d686fa87dfae", // message length exceeds the datagram
                "000100042112a442b7e7a701bc34d686fa87dfae80220004", // attribute length exceeds the datagram
                "800100002112a442b7e7a701bc34d686fa87dfae"
            })
    void rejectsMalformedMessage(String datagram) {
        assertEquals(Optional.empty(), StunMessage.parse(hex(datagram)));
    }

    @Test
    void fuzzedMessageNeitherThrowsNorVerifies() {
        Random random = new Random(1);
        byte[][] seeds = {REQUEST, LONG_TERM_REQUEST, RESPONSE_V4};
        for (int round = 0; round < 200_000; round++) {
            byte[] seed = seeds[random.nextInt(seeds.length)].clone();
            for (int i = random.nextInt(4); i >= 0; i--) {
                seed[random.nextInt(seed.length)] = (byte) random.nextInt();
            }
            assertFalse(StunMessage.parse(seed)
                    .filter(message -> message.isSignedWith(KEY))
                    .isPresent());
            var unused = mappedAddress(seed);
        }
    }
}
