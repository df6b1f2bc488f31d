package io.wgfabric.raft.node;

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

/**
 * Builds the JGroups protocol stack. It supports code that uses the channel or the jgroups-raft {@code RAFT} API. It
 * runs over the connections between members and provides views, on which the log does not depend. It opens no port and
 * accepts no objects other than JGroups' own digests and sequence number lists (see {@link JGroupsMessageFilter}).
 */
final class JGroupsStack {
    private JGroupsStack() {}

    static JChannel createChannel(
            String self, JGroupsTransport transport, Supplier<Set<String>> connected, FabricRaftProtocol raft)
            throws Exception {
        JChannel channel = new JChannel(
                transport,
                new JGroupsMemberDiscovery(self, connected),
                new MERGE3().setMinInterval(1000).setMaxInterval(4000),
                new FD_ALL3().setTimeout(6000).setInterval(1500),
                new VERIFY_SUSPECT2().setTimeout(1000),
                new NAKACK2().useMcastXmit(false),
                new UNICAST3(),
                new STABLE(),
                new GMS().setJoinTimeout(500).printLocalAddress(false),
                new UFC(),
                new MFC(),
                raft);
        channel.name(self);
        channel.setDiscardOwnMessages(true);
        return channel;
    }
}
