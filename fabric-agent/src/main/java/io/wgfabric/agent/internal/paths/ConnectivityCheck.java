package io.wgfabric.agent.internal.paths;

import io.netty.buffer.Unpooled;
import io.wgfabric.agent.internal.paths.ReplayGuard.Sequence;
import io.wgfabric.agent.internal.wireguard.WireGuardMessageType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.relay.CheckEnvelope;
import io.wgfabric.protocol.internal.relay.StunMessage;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A connectivity check between two agents, or the response to one. As in ICE (RFC 8445 section 7), it is a STUN Binding
 * message whose USERNAME is {@code RECEIVER:SENDER}. It is signed with a key that only the two nodes can derive, so a
 * relay can neither forge nor answer it. It travels in a {@link CheckEnvelope}.
 *
 * @param type {@link StunMessage#REQUEST}, {@link StunMessage#SUCCESS}, or {@link StunMessage#ERROR} for a stale check
 * @param sequence the position of a request; see {@link ReplayGuard}
 * @param acknowledged the last check that the sender of this message has accepted
 * @param purpose null in a response
 * @param initiation a WireGuard handshake initiation for the receiver, or null; see {@link HandshakeArbiter}
 */
record ConnectivityCheck(
        int type,
        Bytes transaction,
        Sequence sequence,
        Sequence acknowledged,
        @Nullable Purpose purpose,
        @Nullable Bytes initiation) {
    /** A comprehension-optional attribute of this protocol. Its value is the ordinal of the purpose. */
    private static final int PURPOSE_ATTRIBUTE = 0xc0f0;

    // The value of each is a nonce and a number, both big-endian and 64 bits long.
    private static final int SEQUENCE_ATTRIBUTE = 0xc0f2;
    private static final int ACKNOWLEDGED_ATTRIBUTE = 0xc0f3;

    private static final byte[] KEY_LABEL = "wgfabric connectivity check 1".getBytes(StandardCharsets.US_ASCII);

    /** What the receiver should do besides responding. The order is part of the protocol. */
    enum Purpose {
        /** Consider the path. */
        ROUTINE,
        /** Nothing, because this check only measures the path, or is itself a reaction to a check on it. */
        TRIGGERED,
        /** Check the sender's direct candidates. */
        DISCOVERY,
        /** Switch to the relay that delivered this check. */
        FAILOVER
    }

    /** Derives the key of two nodes from their WireGuard keys. Empty if the peer's key is not a usable point. */
    static Optional<Bytes> deriveKey(PrivateKey own, PublicKey peer) {
        return own.agreeWith(peer).map(secret -> Bytes.of(StunMessage.hmac(secret, KEY_LABEL)));
    }

    /** Returns the node that a message claims to be from, if it is addressed to the receiver. */
    static Optional<NodeId> claimedSender(StunMessage message, NodeId receiver) {
        String prefix = receiver + ":";
        return Optional.of(message.username())
                .filter(username -> username.startsWith(prefix))
                .map(username -> username.substring(prefix.length()))
                .filter(NodeId::isValid)
                .map(NodeId::new);
    }

    /** Returns the check in a message, or empty if it is not authentic. An unknown purpose counts as routine. */
    static Optional<ConnectivityCheck> verify(StunMessage message, Bytes key) {
        if (!message.isSignedWith(key)) {
            return Optional.empty();
        }
        Sequence acknowledged = readSequence(message, ACKNOWLEDGED_ATTRIBUTE);
        if (message.type() != StunMessage.REQUEST) {
            return Optional.of(new ConnectivityCheck(
                    message.type(), message.transaction(), Sequence.NONE, acknowledged, null, null));
        }
        Purpose purpose = message.attribute(PURPOSE_ATTRIBUTE)
                .filter(value -> value.length() == 1)
                .map(value -> Byte.toUnsignedInt(value.toArray()[0]))
                .filter(ordinal -> ordinal < Purpose.values().length)
                .map(ordinal -> Purpose.values()[ordinal])
                .orElse(Purpose.ROUTINE);
        Bytes initiation = message.attribute(StunMessage.DATA)
                .filter(data -> WireGuardMessageType.of(Unpooled.wrappedBuffer(data.toArray()))
                        == WireGuardMessageType.INITIATION)
                .orElse(null);
        return Optional.of(new ConnectivityCheck(
                message.type(),
                message.transaction(),
                readSequence(message, SEQUENCE_ATTRIBUTE),
                acknowledged,
                purpose,
                initiation));
    }

    private static Sequence readSequence(StunMessage message, int attribute) {
        return message.attribute(attribute).flatMap(Sequence::decode).orElse(Sequence.NONE);
    }

    ConnectivityCheck response(boolean accepted, Sequence lastReceived) {
        int result = accepted ? StunMessage.SUCCESS : StunMessage.ERROR;
        return new ConnectivityCheck(result, transaction, Sequence.NONE, lastReceived, null, null);
    }

    @SuppressWarnings("EnumOrdinal")
    byte[] encode(NodeId sender, NodeId receiver, Bytes key) {
        StunMessage.Builder message = StunMessage.builder(type, transaction)
                .username(receiver + ":" + sender)
                .add(ACKNOWLEDGED_ATTRIBUTE, acknowledged.encode());
        if (type == StunMessage.ERROR) {
            message.error(StunMessage.STALE_NONCE);
        }
        if (purpose != null) {
            message.add(SEQUENCE_ATTRIBUTE, sequence.encode());
            message.add(PURPOSE_ATTRIBUTE, new byte[] {(byte) purpose.ordinal()});
        }
        if (initiation != null) {
            message.add(StunMessage.DATA, initiation.toArray());
        }
        return message.sign(key);
    }
}
