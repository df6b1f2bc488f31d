package io.wgfabric.raft.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.raft.consensus.VoterConfiguration;
import io.wgfabric.raft.net.RaftMemberAuthorizer;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicReference;
import org.jgroups.JChannel;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.util.Responses;
import org.junit.jupiter.api.Test;

class JGroupsMemberDiscoveryTest {
    private final AtomicReference<Set<String>> connected = new AtomicReference<>(Set.of("a"));
    private final JGroupsMemberDiscovery discovery = new JGroupsMemberDiscovery("a", connected::get);
    private final Set<String> queried = new ConcurrentSkipListSet<>();

    @Test
    void completesImmediatelyWithoutConnectedMembers() throws Exception {
        RaftMemberAuthorizer authorizer = new RaftMemberAuthorizer(member -> true, () -> VoterConfiguration.NONE);
        JGroupsTransport transport = new JGroupsTransport("a", (to, type, payload) -> queried.add(to), authorizer);
        try (JChannel channel =
                new JChannel(transport, discovery, new NAKACK2().useMcastXmit(false), new UNICAST3(), new GMS())) {
            channel.connect("directory-test");
            assertTrue(discoveryCompletesImmediately());
            connected.set(new TreeSet<>(List.of("a", "b", "c")));
            assertFalse(discoveryCompletesImmediately());
            assertEquals(Set.of("b", "c"), queried);
        }
    }

    private boolean discoveryCompletesImmediately() {
        Responses responses = new Responses(true);
        discovery.findMembers(List.of(), true, responses);
        return responses.isDone();
    }
}
