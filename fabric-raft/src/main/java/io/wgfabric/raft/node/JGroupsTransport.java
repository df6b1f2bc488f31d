package io.wgfabric.raft.node;

import io.wgfabric.raft.net.FrameType;
import io.wgfabric.raft.net.RaftMemberAuthorizer;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.PhysicalAddress;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.NoBundler;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.TP;
import org.jgroups.raft.util.Utils;
import org.jgroups.util.MaxOneThreadPerSender;
import org.jgroups.util.MessageBatch;
import org.jspecify.annotations.Nullable;

/**
 * A JGroups transport that sends messages over the TLS connections between Raft members. A message whose claimed sender
 * differs from the member in the connection's certificate is dropped before any other protocol sees it.
 */
public final class JGroupsTransport extends TP {
    /** The maximum number of queued inbound messages. Further messages are dropped, and JGroups retransmits them. */
    private static final int MAX_QUEUED_MESSAGES = 4096;
    /** The maximum message size. It is far above what any JGroups protocol sends at once. */
    private static final int MAX_MESSAGE_BYTES = 128 << 10;

    /** The authenticated sender of the message that the current thread is processing. */
    private static final ThreadLocal<@Nullable String> AUTHENTICATED_SENDER = new ThreadLocal<>();

    /** Sends a frame to a member without blocking; frames that cannot be sent are dropped. */
    interface Sender {
        boolean send(String member, FrameType type, byte[] payload);
    }

    private final MemberAddress self;
    private final Sender sender;
    private final RaftMemberAuthorizer authorizer;
    /** The executor for incoming JGroups messages. A separate thread keeps them from delaying other traffic. */
    private final ThreadPoolExecutor receiveExecutor;

    JGroupsTransport(String self, Sender sender, RaftMemberAuthorizer authorizer) {
        this.self = new MemberAddress(self);
        this.sender = sender;
        this.authorizer = authorizer;
        this.receiveExecutor = new ThreadPoolExecutor(
                1,
                1,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(MAX_QUEUED_MESSAGES),
                task -> {
                    Thread thread = new Thread(task, "fabric-raft-" + self);
                    thread.setDaemon(true);
                    return thread;
                },
                new ThreadPoolExecutor.DiscardPolicy());
        receiveExecutor.allowCoreThreadTimeOut(true);
        setId(ClassConfigurator.getProtocolId(TCP.class)); // identify as a transport without multicast
        setBundler(new NoBundler()); // sends never block
        message_processing_policy = null; // a named policy would replace the sender check
        msgProcessingPolicy(new SenderCheckPolicy());
        setLogDiscardMessages(false);
        disableDiagnostics();
        setBindPort(1); // no port is opened, but discovery warns about port 0
    }

    void onPeerMessage(String from, byte[] payload) {
        if (payload.length > MAX_MESSAGE_BYTES) {
            authorizer.recordRejection(from, "JGroups message is too large (" + payload.length + " bytes)");
            return;
        }
        if (!JGroupsMessageFilter.isAllowed(payload)) {
            authorizer.recordRejection(from, "JGroups message has a disallowed type, header or payload");
            return;
        }
        receiveExecutor.execute(() -> {
            AUTHENTICATED_SENDER.set(from);
            receive(new MemberAddress(from), payload, 0, payload.length);
        });
    }

    @Override
    public void stop() {
        super.stop();
        receiveExecutor.shutdown();
    }

    @Override
    public boolean supportsMulticasting() {
        return false;
    }

    @Override
    protected PhysicalAddress getPhysicalAddress() {
        return self;
    }

    @Override
    public void sendUnicast(PhysicalAddress to, byte[] data, int offset, int length) {
        byte[] payload = new byte[length];
        System.arraycopy(data, offset, payload, 0, length);
        sender.send(((MemberAddress) to).member(), FrameType.JGROUPS, payload);
    }

    private final class SenderCheckPolicy extends MaxOneThreadPerSender {
        @Override
        public boolean process(Message message, boolean oob) {
            return verifySender(message.getSrc()) && super.process(message, oob);
        }

        @Override
        public boolean process(MessageBatch batch, boolean oob) {
            if (!verifySender(batch.sender())) {
                return false;
            }
            for (Message message : batch) {
                if (!batch.sender().equals(message.getSrc())) {
                    return verifySender(null);
                }
            }
            return super.process(batch, oob);
        }

        private boolean verifySender(@Nullable Address source) {
            String authenticated = AUTHENTICATED_SENDER.get();
            if (source != null && authenticated != null && authenticated.equals(Utils.extractRaftId(source))) {
                return true;
            }
            authorizer.recordRejection(String.valueOf(authenticated), "JGroups message has a forged sender address");
            return false;
        }
    }
}
