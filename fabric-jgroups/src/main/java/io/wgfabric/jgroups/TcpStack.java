package io.wgfabric.jgroups;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jgroups.Address;
import org.jgroups.JChannel;
import org.jgroups.PhysicalAddress;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.FRAG2;
import org.jgroups.protocols.MERGE3;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.protocols.raft.NO_DUPES;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.Responses;

/**
 * The default JGroups stack: TCP with mutual TLS on one port. It has no flow control, which would let a paused member
 * block the others, and no FD_SOCK2, which opens a second port without TLS; TCP reports closed connections instead.
 */
final class TcpStack {
    /** How long a member or a connection may be silent before it counts as failed. */
    static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(3);

    private static final int HEARTBEAT_MILLIS = 500;
    private static final int VERIFY_MILLIS = 300;
    private static final int CONNECT_MILLIS = 1000;
    private static final int RETRANSMIT_MILLIS = 200;
    private static final int JOIN_MILLIS = 1000;
    private static final int MERGE_MILLIS = 1000;

    private TcpStack() {}

    static JChannel create(
            Membership membership, InetSocketAddress bind, Map<String, InetSocketAddress> addresses, String secret)
            throws Exception {
        InetSocketAddress advertised = Objects.requireNonNull(addresses.get(membership.self()));
        var transport = new QueuedTcp();
        transport.setSocketFactory(new TlsSocketFactory(SharedSecretTls.context(secret, membership.cluster())));
        transport.setBindAddress(resolve(bind)).setBindPort(bind.getPort()).setPortRange(0);
        transport.setExternalAddr(resolve(advertised)).setExternalPort(advertised.getPort());
        transport.tcpNodelay(true).setSockConnTimeout(CONNECT_MILLIS).enableSuspectEvents(true);
        transport.logDetails(false);
        return new JChannel(
                transport,
                new ResolvingPing(List.copyOf(addresses.values())),
                new MERGE3().setMinInterval(MERGE_MILLIS / 2).setMaxInterval(MERGE_MILLIS),
                new FD_ALL3().setTimeout(SILENCE_TIMEOUT.toMillis()).setInterval(HEARTBEAT_MILLIS),
                new VERIFY_SUSPECT2().setTimeout(VERIFY_MILLIS),
                new NAKACK2()
                        .useMcastXmit(false)
                        .setXmitInterval(RETRANSMIT_MILLIS)
                        .logDiscardMessages(false),
                new UNICAST3().setXmitInterval(RETRANSMIT_MILLIS),
                new STABLE(),
                new NO_DUPES(),
                new GMS()
                        .printLocalAddress(false)
                        .setJoinTimeout(JOIN_MILLIS)
                        .setMaxJoinAttempts(3)
                        .setLeaveTimeout(JOIN_MILLIS)
                        .setViewAckCollectionTimeout(JOIN_MILLIS)
                        .setMergeTimeout(3 * MERGE_MILLIS),
                new FRAG2());
    }

    private static InetAddress resolve(InetSocketAddress address) throws UnknownHostException {
        return address.isUnresolved() ? InetAddress.getByName(address.getHostString()) : address.getAddress();
    }

    /** TCPPING that looks host names up for every discovery, so that members can start late or move. */
    private static final class ResolvingPing extends TCPPING {
        private final List<InetSocketAddress> addresses;

        ResolvingPing(List<InetSocketAddress> addresses) {
            this.addresses = addresses;
            id = ClassConfigurator.getProtocolId(TCPPING.class);
            initial_hosts_set_programmatically = true;
            async_discovery = true;
            max_dynamic_hosts = Membership.MAX_MEMBERS;
        }

        @Override
        public void findMembers(List<Address> members, boolean initialDiscovery, Responses responses) {
            List<PhysicalAddress> hosts = new ArrayList<>();
            for (InetSocketAddress address : addresses) {
                try {
                    hosts.add(new IpAddress(resolve(address), address.getPort()));
                } catch (UnknownHostException e) {
                    log.debug("Cannot resolve Raft member address %s; retrying", address);
                }
            }
            setInitialHosts2(hosts);
            super.findMembers(members, initialDiscovery, responses);
        }
    }
}
