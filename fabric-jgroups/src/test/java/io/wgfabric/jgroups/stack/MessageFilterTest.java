package io.wgfabric.jgroups.stack;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.jgroups.net.PeerAuthorizer;
import io.wgfabric.jgroups.raft.VoterConfiguration;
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

class MessageFilterTest {
    private static final AtomicInteger MADE = new AtomicInteger();

    /** A foreign object tells when it is made from bytes; a harmful one would do more. */
    private static final class Foreign implements Serializable {
        private static final long serialVersionUID = 1L;

        private void readObject(ObjectInputStream in) {
            MADE.incrementAndGet();
        }
    }

    private static byte[] written(Message message) throws Exception {
        ByteArrayDataOutputStream out = new ByteArrayDataOutputStream();
        out.writeShort(Version.version);
        out.writeByte(0);
        out.writeShort(message.getType());
        message.setSrc(new MemberAddress("b")).writeTo(out);
        return Arrays.copyOf(out.buffer(), out.position());
    }

    @Test
    void whatProtocolsSayPasses() throws Exception {
        assertTrue(MessageFilter.admits(
                written(new BytesMessage(null, new byte[7]).putHeader((short) 1, new TpHeader("any")))));
    }

    /** Without these lists a lost message is never sent again. */
    @Test
    void whatWasReceivedAndWhatIsMissingPasses() throws Exception {
        SeqnoList missing = new SeqnoList(1_000, 4_711).add(4_712, 5_700);
        assertTrue(MessageFilter.admits(written(new ObjectMessage(null, missing))));
        Digest received = new Digest(new Address[] {new MemberAddress("a"), new MemberAddress("b")}, new long[4]);
        assertTrue(MessageFilter.admits(written(new ObjectMessage(null, received))));

        byte[] greedy = written(new ObjectMessage(null, missing));
        int size = greedy.length - Long.BYTES * (1 + (1_000 - 1) / Long.SIZE + 1) - Integer.BYTES;
        greedy[size] = 0x7f;
        assertFalse(MessageFilter.admits(greedy));
    }

    @Test
    void objectOfAnotherMember_isNeverMade() throws Exception {
        PeerAuthorizer gate = new PeerAuthorizer(member -> true, () -> VoterConfiguration.NONE);
        ChannelTransport transport = new ChannelTransport("a", (member, kind, content) -> true, gate);
        transport.received("b", written(new ObjectMessage(null, new Foreign())));
        await().until(() -> gate.rejectionCount() + MADE.get() > 0);
        assertEquals(0, MADE.get());
    }

    @Test
    void foreignHeadersListsAndDamageDoNotPass() throws Exception {
        Message strange = new BytesMessage(null, new byte[7]).putHeader((short) 1, new AuthHeader());
        byte[] list = written(new BytesMessage(null, new byte[7]));
        list[2] = 1;
        assertFalse(MessageFilter.admits(written(strange)));
        assertFalse(MessageFilter.admits(list));
        assertFalse(MessageFilter.admits(new byte[0]));
        assertFalse(MessageFilter.admits(new byte[] {0, 1, 0, 0, 0, 3}));
    }
}
