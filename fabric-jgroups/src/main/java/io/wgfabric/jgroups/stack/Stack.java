package io.wgfabric.jgroups.stack;

import java.util.Set;
import java.util.function.Supplier;
import org.jgroups.JChannel;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.MERGE3;
import org.jgroups.protocols.MFC;
import org.jgroups.protocols.UFC;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.stack.Protocol;

/**
 * The JGroups stack above the connections between members, for users of its channel and of jgroups-raft's {@code RAFT}.
 * It makes views, and nothing of the log depends on them. It opens no port, and carries no objects but JGroups' own
 * lists ({@link MessageFilter}).
 */
final class Stack {
    private Stack() {}

    /** @param connected the members that can be reached now, by id */
    static JChannel channel(String self, ChannelTransport transport, Supplier<Set<String>> connected, FabricRaft raft)
            throws Exception {
        JChannel channel = new JChannel(
                transport,
                new Directory(self, connected),
                new MERGE3().setMinInterval(1000).setMaxInterval(4000),
                new FD_ALL3().setTimeout(6000).setInterval(1500),
                new VERIFY_SUSPECT2().setTimeout(1000),
                new NAKACK2().useMcastXmit(false),
                new UNICAST3(),
                new STABLE(),
                gms(),
                new UFC(),
                new MFC(),
                raft);
        channel.name(self);
        channel.setDiscardOwnMessages(true);
        return channel;
    }

    private static Protocol gms() {
        GMS gms = new GMS();
        gms.setJoinTimeout(500);
        gms.printLocalAddress(false);
        return gms;
    }
}
