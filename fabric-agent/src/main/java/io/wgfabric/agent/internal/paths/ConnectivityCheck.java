package io.wgfabric.agent.internal.paths;

import io.netty.buffer.Unpooled;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.relay.StunMessage;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A connectivity check between two agents, or the response to one. As in ICE (RFC 8445 section 7), it is a STUN Binding
 * message whose USERNAME is {@code RECEIVER:SENDER}. It is signed with a key that only the two nodes can derive, so a
 * relay can neither forge nor answer it.
 *
 * @param purpose null in a response
 * @param initiation a WireGuard handshake initiation for the receiver, or null; see {@link HandshakeArbiter}
 * @param overloaded whether the sender is starved of CPU, and asks for fewer checks
 */
record ConnectivityCheck(
        Bytes transaction,
        @Nullable Purpose purpose,
        @Nullable Bytes initiation,
        boolean overloaded) {
    /** A comprehension-optional attribute of this protocol. Its value is the ordinal of the purpose. */
    private static final int PURPOSE_ATTRIBUTE = 0xc0f0;

    /** A comprehension-optional attribute without a value. */
    private static final int OVERLOADED_ATTRIBUTE = 0xc0f1;

    private static final byte[] KEY_LABEL = "wgfabric connectivity check 1".getBytes(StandardCharsets.US_ASCII);

    /** What the receiver should do besides responding. The order is part of the protocol. */
    enum Purpose {
        /** Consider the path. */
        ROUTINE,
        /** Nothing, because this check is itself a reaction to a check on the same path. */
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
        boolean overloaded = message.attribute(OVERLOADED_ATTRIBUTE).isPresent();
        if (message.type() != StunMessage.REQUEST) {
            return Optional.of(new ConnectivityCheck(message.transaction(), null, null, overloaded));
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
        return Optional.of(new ConnectivityCheck(message.transaction(), purpose, initiation, overloaded));
    }

    ConnectivityCheck response(boolean responderOverloaded) {
        return new ConnectivityCheck(transaction, null, null, responderOverloaded);
    }

    @SuppressWarnings("EnumOrdinal")
    byte[] encode(NodeId sender, NodeId receiver, Bytes key) {
        StunMessage.Builder message = StunMessage.builder(
                        purpose == null ? StunMessage.SUCCESS : StunMessage.REQUEST, transaction)
                .username(receiver + ":" + sender);
        if (purpose != null) {
            message.add(PURPOSE_ATTRIBUTE, new byte[] {(byte) purpose.ordinal()});
        }
        if (initiation != null) {
            message.add(StunMessage.DATA, initiation.toArray());
        }
        if (overloaded) {
            message.add(OVERLOADED_ATTRIBUTE, new byte[0]);
        }
        return message.sign(key);
    }
}
