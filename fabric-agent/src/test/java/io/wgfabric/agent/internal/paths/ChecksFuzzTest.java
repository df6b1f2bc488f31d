package io.wgfabric.agent.internal.paths;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.netty.buffer.Unpooled;
import io.wgfabric.agent.internal.fuzz.FuzzTestBase;
import io.wgfabric.agent.internal.fuzz.StunInput;
import io.wgfabric.agent.internal.paths.ConnectivityCheck.Purpose;
import io.wgfabric.agent.internal.paths.ReplayGuard.Sequence;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.protocol.internal.relay.StunMessage;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/**
 * Sends connectivity checks to an agent, unsigned as a stranger and signed as its peer. Each part of an input is a
 * control byte and a message. The lowest bit of that byte selects the path, and the others the pause that follows.
 */
@Tag("slow")
final class ChecksFuzzTest extends FuzzTestBase {
    private static final NodeId SELF = NodeId.of(1);
    private static final NodeId PEER = NodeId.of(2);
    private static final String NONCE = "{nonce.}";
    private static final long PAUSE_UNIT_MILLIS = 100;
    private static final List<NetworkPath> PATHS =
            List.of(new NetworkPath.Direct(Endpoint.parse("192.0.2.2:51820")), new NetworkPath.Relayed(NodeId.of(9)));

    @Override
    protected List<String> seeds() {
        Bytes transaction = Bytes.of(bytes(StunInput.TRANSACTION));
        Bytes initiation = Bytes.of(Arrays.copyOf(new byte[] {1, 0, 0, 0, 1}, 148));
        long nonce = ByteBuffer.wrap(bytes(NONCE)).getLong();
        var first = new ConnectivityCheck(
                StunMessage.REQUEST, transaction, new Sequence(nonce, 2), Sequence.NONE, Purpose.DISCOVERY, initiation);
        var late = new ConnectivityCheck(
                StunMessage.REQUEST, transaction, new Sequence(nonce, 1), Sequence.NONE, Purpose.FAILOVER, null);
        return Stream.of(late, first.response(true, Sequence.NONE), first.response(false, new Sequence(1, 1)))
                .map(second -> "\0" + encode(first) + SEPARATOR + "\1" + encode(second))
                .toList();
    }

    private static String encode(ConnectivityCheck check) {
        return StunInput.withoutSignature(check.encode(PEER, SELF, Bytes.sha256()));
    }

    @Override
    protected boolean run(String input) {
        var tunnel = new SimulatedTunnel(0);
        tunnel.b.agentRuns = false;
        PeerConnection connection = tunnel.a.connection;
        Bytes key = ConnectivityCheck.deriveKey(
                        connection.config().ownKey(), connection.config().peerKey())
                .orElseThrow();
        tunnel.a.send();
        tunnel.run(PAUSE_UNIT_MILLIS);
        List<StunMessage> sent = tunnel.a.sentChecks;
        Sequence expected =
                ConnectivityCheck.verify(sent.get(0), key).orElseThrow().acknowledged();
        String nonce = text(expected.encode()).substring(0, Long.BYTES);
        Set<Sequence> accepted = new HashSet<>();
        for (String part : parts(input)) {
            if (part.isEmpty()) {
                continue;
            }
            NetworkPath path = PATHS.get(part.charAt(0) % 2);
            String message = part.substring(1).replace(NONCE, nonce);
            sendUnsigned(connection, bytes(message), path);
            StunMessage.parse(StunInput.sign(message, sent.get(sent.size() - 1).transaction(), key))
                    .filter(signed -> signed.isSignedWith(key))
                    .ifPresent(signed -> sendSigned(connection, signed, path, key, accepted));
            tunnel.run(PAUSE_UNIT_MILLIS * (part.charAt(0) >> 1));
        }
        assertTrue(sent.size() <= 8L * parts(input).size() + tunnel.now() / 20, "flood of checks");
        return !accepted.isEmpty();
    }

    private static void sendUnsigned(PeerConnection connection, byte[] datagram, NetworkPath path) {
        PathState before = connection.state();
        StunMessage.parse(datagram)
                .ifPresent(message ->
                        connection.onStunMessage(message, path, (response, isFresh) -> fail("answered a stranger")));
        assertEquals(before, connection.state());
        connection.onRelayedPacket(Unpooled.wrappedBuffer(datagram));
    }

    private static void sendSigned(
            PeerConnection connection, StunMessage message, NetworkPath path, Bytes key, Set<Sequence> accepted) {
        ConnectivityCheck.claimedSender(message, SELF)
                .ifPresent(sender -> assertEquals(SELF + ":" + sender, message.username()));
        ConnectivityCheck check = ConnectivityCheck.verify(message, key).orElseThrow();
        assertEquals(check, decode(check.encode(PEER, SELF, key), key));
        connection.onStunMessage(message, path, (response, isFresh) -> {
            assertEquals(StunMessage.REQUEST, check.type(), "answered a response");
            assertEquals(check.transaction(), decode(response, key).transaction());
            assertTrue(response.length <= 128, "oversized response");
            assertTrue(!isFresh || accepted.add(check.sequence()), "accepted a replay");
        });
    }

    private static ConnectivityCheck decode(byte[] datagram, Bytes key) {
        return ConnectivityCheck.verify(StunMessage.parse(datagram).orElseThrow(), key)
                .orElseThrow();
    }
}
