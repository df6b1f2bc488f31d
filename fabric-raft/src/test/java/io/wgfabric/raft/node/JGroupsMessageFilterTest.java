package io.wgfabric.raft.node;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.raft.consensus.VoterConfiguration;
import io.wgfabric.raft.net.RaftMemberAuthorizer;
import java.io.ObjectInputStream;
import java.io.Serializable;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.Message;
import org.jgroups.ObjectMessage;
import org.jgroups.Version;
import org.jgroups.protocols.AuthHeader;
import org.jgroups.protocols.TpHeader;
import org.jgroups.util.ByteArrayDataOutputStream;
import org.jgroups.util.Digest;
import org.jgroups.util.SeqnoList;
import org.junit.jupiter.api.Test;

class JGroupsMessageFilterTest {
    private static final AtomicInteger DESERIALIZATIONS = new AtomicInteger();

    /** Counts how often it is deserialized, standing in for a malicious payload. */
    private static final class DeserializationProbe implements Serializable {
        private static final long serialVersionUID = 1L;

        private void readObject(ObjectInputStream in) {
            DESERIALIZATIONS.incrementAndGet();
        }
    }

    private static byte[] serialize(Message message) throws Exception {
        ByteArrayDataOutputStream out = new ByteArrayDataOutputStream();
        out.writeShort(Version.version);
        out.writeByte(0);
        out.writeShort(message.getType());
        message.setSrc(new MemberAddress("b")).writeTo(out);
        return Arrays.copyOf(out.buffer(), out.position());
    }

    @Test
    void allowsProtocolMessages() throws Exception {
        assertTrue(JGroupsMessageFilter.isAllowed(
                serialize(new BytesMessage(null, new byte[7]).putHeader((short) 1, new TpHeader("any")))));
    }

    /** Tests that the filter allows the payloads that JGroups needs for retransmission. */
    @Test
    void allowsDigestsAndBoundedSeqnoLists() throws Exception {
        SeqnoList missing = new SeqnoList(1_000, 4_711).add(4_712, 5_700);
        assertTrue(JGroupsMessageFilter.isAllowed(serialize(new ObjectMessage(null, missing))));
        Digest digest = new Digest(new Address[] {new MemberAddress("a"), new MemberAddress("b")}, new long[4]);
        assertTrue(JGroupsMessageFilter.isAllowed(serialize(new ObjectMessage(null, digest))));

        byte[] oversized = serialize(new ObjectMessage(null, missing));
        int sizeOffset = oversized.length - Long.BYTES * (1 + (1_000 - 1) / Long.SIZE + 1) - Integer.BYTES;
        oversized[sizeOffset] = 0x7f;
        assertFalse(JGroupsMessageFilter.isAllowed(oversized));
    }

    @Test
    void neverDeserializesArbitraryObjects() throws Exception {
        RaftMemberAuthorizer authorizer = new RaftMemberAuthorizer(member -> true, () -> VoterConfiguration.NONE);
        JGroupsTransport transport = new JGroupsTransport("a", (member, type, payload) -> true, authorizer);
        transport.onPeerMessage("b", serialize(new ObjectMessage(null, new DeserializationProbe())));
        await().until(() -> authorizer.rejectionCount() + DESERIALIZATIONS.get() > 0);
        assertEquals(0, DESERIALIZATIONS.get());
    }

    @Test
    void rejectsUnknownHeadersBatchesAndMalformedInput() throws Exception {
        Message unknownHeader = new BytesMessage(null, new byte[7]).putHeader((short) 1, new AuthHeader());
        byte[] batch = serialize(new BytesMessage(null, new byte[7]));
        batch[2] = 1;
        assertFalse(JGroupsMessageFilter.isAllowed(serialize(unknownHeader)));
        assertFalse(JGroupsMessageFilter.isAllowed(batch));
        assertFalse(JGroupsMessageFilter.isAllowed(new byte[0]));
        assertFalse(JGroupsMessageFilter.isAllowed(new byte[] {0, 1, 0, 0, 0, 3}));
    }
}
