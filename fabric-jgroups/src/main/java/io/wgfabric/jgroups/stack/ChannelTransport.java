package io.wgfabric.jgroups.stack;

import io.wgfabric.jgroups.net.FrameType;
import io.wgfabric.jgroups.net.PeerAuthorizer;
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
 * The lowest protocol of JGroups, over the connections between members. Every message of JGroups names its sender; one
 * that names another member than its connection's certificate is dropped before any other protocol sees it.
 */
public final class ChannelTransport extends TP {
    /** The most messages that wait for JGroups; more are dropped, since it sends lost ones again. */
    private static final int MAX_WAITING = 4096;
    /** The largest message in bytes: far more than any protocol of JGroups sends at once. */
    private static final int MAX_MESSAGE = 128 << 10;

    /** The member whose messages this thread reads. */
    private static final ThreadLocal<@Nullable String> SPEAKER = new ThreadLocal<>();

    /** Sends bytes to a member; never blocks, and what it cannot send is lost. */
    interface Sender {
        boolean send(String member, FrameType kind, byte[] content);
    }

    private final MemberAddress self;
    private final Sender sender;
    private final PeerAuthorizer gate;
    /** JGroups reads on a thread of its own, so that it holds up nothing else that comes. */
    private final ThreadPoolExecutor reader;

    ChannelTransport(String self, Sender sender, PeerAuthorizer gate) {
        this.self = new MemberAddress(self);
        this.sender = sender;
        this.gate = gate;
        this.reader = new ThreadPoolExecutor(
                1,
                1,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(MAX_WAITING),
                task -> {
                    Thread thread = new Thread(task, "fabric-jgroups-" + self);
                    thread.setDaemon(true);
                    return thread;
                },
                new ThreadPoolExecutor.DiscardPolicy());
        reader.allowCoreThreadTimeOut(true);
        setId(ClassConfigurator.getProtocolId(TCP.class)); // as JGroups knows a transport without multicasts
        setBundler(new NoBundler()); // nothing that is sent blocks
        message_processing_policy = null; // a name would replace the check by what it names
        msgProcessingPolicy(new Check());
        setLogDiscardMessages(false);
        disableDiagnostics();
        setBindPort(1); // it opens none, but JGroups' discovery warns of 0
    }

    /** Takes a message of JGroups that came from a member. */
    void received(String from, byte[] content) {
        if (content.length > MAX_MESSAGE) {
            gate.recordRejection(from, "a message of JGroups has " + content.length + " bytes");
            return;
        }
        if (!MessageFilter.admits(content)) {
            gate.recordRejection(from, "a message of JGroups has something in it that its members do not say");
            return;
        }
        reader.execute(() -> {
            SPEAKER.set(from);
            receive(new MemberAddress(from), content, 0, content.length);
        });
    }

    @Override
    public void stop() {
        super.stop();
        reader.shutdown();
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
        byte[] content = new byte[length];
        System.arraycopy(data, offset, content, 0, length);
        sender.send(((MemberAddress) to).member(), FrameType.JGROUPS, content);
    }

    private final class Check extends MaxOneThreadPerSender {
        @Override
        public boolean process(Message message, boolean oob) {
            return isTrue(message.getSrc()) && super.process(message, oob);
        }

        @Override
        public boolean process(MessageBatch batch, boolean oob) {
            if (!isTrue(batch.sender())) {
                return false;
            }
            for (Message message : batch) {
                if (!batch.sender().equals(message.getSrc())) {
                    return isTrue(null);
                }
            }
            return super.process(batch, oob);
        }

        private boolean isTrue(@Nullable Address source) {
            String who = SPEAKER.get();
            if (source != null && who != null && who.equals(Utils.extractRaftId(source))) {
                return true;
            }
            gate.recordRejection(String.valueOf(who), "it sent a message under another's name");
            return false;
        }
    }
}
