package io.wgfabric.protocol.internal.netmap;

import static io.wgfabric.protocol.internal.netmap.TestNetmaps.SIGNER;
import static io.wgfabric.protocol.internal.netmap.TestNetmaps.mesh;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jose4j.jwa.AlgorithmConstraints;
import org.jose4j.jws.JsonWebSignature;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

class NetmapVerifierTest {
    private final NetmapVerifier verifier = TestNetmaps.verifier();
    private final VerifiedNetmap current = verifier.verify(SignedNetmap.of(SIGNER.sign(mesh(10, 3))), 1);

    private static NetmapDelta delta(long from, int before, long to, int after) {
        NetmapWithDigest older = NetmapWithDigest.of(mesh(from, before));
        return NetmapDelta.between(older, older.next(mesh(to, after)));
    }

    private final String line = SIGNER.sign(delta(10, 3, 11, 4)).line();

    private void assertRejected(String expectedMessage, Executable attempt) {
        CryptoException thrown = assertThrows(CryptoException.class, attempt);
        assertTrue(String.valueOf(thrown.getMessage()).contains(expectedMessage), thrown.getMessage());
    }

    @Test
    void appliesValidDelta() {
        assertEquals(mesh(11, 4), verifier.applyDelta(current, line, 1).netmap());
    }

    /**
     * Tests that a signed netmap delta is a standard JWS. Given the protected header, any implementation of RFC 7515
     * and RFC 7797 can verify it.
     */
    @Test
    void signedDeltaIsStandardJws() throws Exception {
        SignedNetmapDelta signed = SignedNetmapDelta.parse(line);
        JsonWebSignature jws = new JsonWebSignature();
        jws.setAlgorithmConstraints(AlgorithmConstraints.NO_CONSTRAINTS);
        jws.setCompactSerialization(current.header() + ".." + signed.signature());
        jws.setPayload(signed.payload());
        jws.setKey(current.chain().get(0).getPublicKey());
        assertTrue(jws.verifySignature());
        assertEquals(current.signer(), jws.getX509CertSha256ThumbprintHeaderValue());
        assertEquals(line, signed.line());
    }

    @Test
    void rejectsDeltaWithAnyModifiedByte() {
        byte[] genuine = line.getBytes(StandardCharsets.US_ASCII);
        List<Integer> accepted = new ArrayList<>();
        for (int offset = 0; offset < genuine.length; offset++) {
            byte[] altered = genuine.clone();
            altered[offset] ^= 1;
            if (isAccepted(new String(altered, StandardCharsets.US_ASCII))) {
                accepted.add(offset);
            }
        }
        // The last Base64 character of the signature has unused bits.
        assertTrue(accepted.size() <= 1, accepted.toString());
    }

    private boolean isAccepted(String altered) {
        try {
            var unused = verifier.applyDelta(current, altered, 1);
            return true;
        } catch (CryptoException e) {
            return false;
        }
    }

    @Test
    void rejectsTruncatedDelta() {
        for (int length = 0; length < line.length(); length++) {
            String truncated = line.substring(0, length);
            assertThrows(CryptoException.class, () -> verifier.applyDelta(current, truncated, 1));
        }
    }

    @Test
    void rejectsReplayedDelta() {
        VerifiedNetmap next = verifier.applyDelta(current, line, 1);
        assertRejected("already has revision 11 of epoch 1", () -> verifier.applyDelta(next, line, 1));
    }

    @Test
    void rejectsDeltaOfOtherCluster() {
        ClusterId other = ClusterId.of(8);
        Netmap foreignNetmap = new Netmap(other, 1, new Revision(10), 1420, List.of(), List.of());
        NetmapWithDigest older = NetmapWithDigest.of(foreignNetmap);
        NetmapDelta foreign = NetmapDelta.between(older, older.next(foreignNetmap.with(new Revision(11), List.of())));
        String foreignLine = SIGNER.sign(foreign).line();
        assertRejected("is for a different cluster", () -> verifier.applyDelta(current, foreignLine, 1));
        NetmapSigner foreignSigner = TestNetmaps.signer(
                other, 1, CertificateAuthority.create(other, KeyPairs.generateP256(), TestNetmaps.NOW));
        assertRejected(
                "invalid signature",
                () -> verifier.applyDelta(current, foreignSigner.sign(foreign).line(), 1));
    }

    @Test
    void newSignerMustSendFullNetmapFirst() {
        NetmapSigner second = TestNetmaps.signer(TestNetmaps.CLUSTER, 2, TestNetmaps.CA);
        String secondLine = second.sign(delta(10, 3, 11, 4)).line();
        assertRejected("invalid signature; expected signer", () -> verifier.applyDelta(current, secondLine, 1));
        VerifiedNetmap secondBase = verifier.verify(SignedNetmap.of(second.sign(mesh(10, 3))), 1);
        assertEquals(
                new Revision(11),
                verifier.applyDelta(secondBase, secondLine, 1).netmap().revision());
    }

    @Test
    void rejectsDeltaFromRetiredSigner() {
        assertRejected("signed with retired key version 1", () -> verifier.applyDelta(current, line, 2));
    }

    @Test
    void rejectsDeltaFromExpiredSigner() {
        Instant[] now = {TestNetmaps.NOW};
        NetmapVerifier clockedVerifier = new NetmapVerifier(
                TestNetmaps.CLUSTER, () -> TrustBundle.of(TestNetmaps.CA.certificate()), () -> now[0]);
        clockedVerifier.applyDelta(current, line, 1);
        now[0] = TestNetmaps.NOW.plus(Duration.ofDays(365 * 200));
        assertRejected("cannot verify", () -> clockedVerifier.applyDelta(current, line, 1));
    }

    @Test
    void rejectsDeltaOnceSignerCaIsUntrusted() {
        CertificateAuthority other =
                CertificateAuthority.create(TestNetmaps.CLUSTER, KeyPairs.generateP256(), TestNetmaps.NOW);
        CertificateAuthority[] trustedCa = {TestNetmaps.CA};
        NetmapVerifier rotatingVerifier = new NetmapVerifier(
                TestNetmaps.CLUSTER, () -> TrustBundle.of(trustedCa[0].certificate()), () -> TestNetmaps.NOW);
        rotatingVerifier.applyDelta(current, line, 1);
        trustedCa[0] = other;
        assertRejected("not signed by this cluster", () -> rotatingVerifier.applyDelta(current, line, 1));
    }

    @Test
    void rejectsDeltaThatChangesTrustSettings() {
        Netmap old = current.netmap();
        NetmapWithDigest older = NetmapWithDigest.of(old);
        Netmap retiring = new Netmap(
                old.cluster(), 1, new Revision(11), old.mtu(), old.pools(), old.members(), 2, null, null, null);
        String malicious =
                SIGNER.sign(NetmapDelta.between(older, older.next(retiring))).line();
        assertRejected("changes the trust settings", () -> verifier.applyDelta(current, malicious, 1));
    }

    @Test
    void reportsGapForMissedRevision() {
        String later = SIGNER.sign(delta(12, 5, 13, 6)).line();
        assertThrows(MissedNetmapDeltaException.class, () -> verifier.applyDelta(current, later, 1));
    }

    /**
     * Verifies that a delta based on a different netmap is rejected. The revisions may still match, for example after a
     * reverted change.
     */
    @Test
    void reportsGapForDigestMismatch() {
        String other = SIGNER.sign(delta(9, 2, 11, 2)).line();
        assertThrows(MissedNetmapDeltaException.class, () -> verifier.applyDelta(current, other, 1));
    }

    @Test
    void verifiesBaseAndAllDeltas() {
        String base = SIGNER.sign(mesh(10, 3));
        String next = SIGNER.sign(delta(11, 4, 12, 5)).line();
        assertEquals(
                mesh(12, 5),
                verifier.verify(new SignedNetmap(base, List.of(line, next)), 1).netmap());
        assertRejected("an earlier update is missing", () -> verifier.verify(new SignedNetmap(base, List.of(next)), 1));
        assertRejected("", () -> verifier.verify(new SignedNetmap(base, List.of(line, line)), 1));
    }

    @Test
    void restoresUpToFirstCorruptDelta() {
        String base = SIGNER.sign(mesh(10, 3));
        String next = SIGNER.sign(delta(11, 4, 12, 5)).line();
        NetmapVerifier.RestoreResult intact = verifier.restore(new SignedNetmap(base, List.of(line, next)));
        assertNull(intact.error());
        NetmapVerifier.RestoreResult corrupt =
                verifier.restore(new SignedNetmap(base, List.of(line, next.replace("changed", "chbnged"), next)));
        assertEquals(mesh(11, 4), corrupt.verified().netmap());
        assertEquals(1, corrupt.deltas());
        assertTrue(String.valueOf(corrupt.error()).contains("invalid signature"), corrupt.error());
        SignedNetmap stored = new SignedNetmap(base, List.of("x", next));
        assertEquals(new Revision(12), stored.unverifiedVersion().revision());
    }

    @Test
    void omitsEmptyFieldsFromJson() {
        NetmapDelta empty = delta(10, 3, 11, 3);
        String json = Json.mapper().writeValueAsString(empty);
        assertTrue(!json.contains("changed") && !json.contains("removed") && !json.contains("header"), json);
        assertEquals(empty, Json.mapper().readValue(json, NetmapDelta.class));
    }
}
