package io.wgfabric.jgroups.stack;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.jgroups.net.PeerAuthorizer;
import io.wgfabric.jgroups.raft.VoterConfiguration;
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

class DirectoryTest {
    private final AtomicReference<Set<String>> connected = new AtomicReference<>(Set.of("a"));
    private final Directory directory = new Directory("a", connected::get);
    private final Set<String> asked = new ConcurrentSkipListSet<>();

    @Test
    void whoIsConnectedToNobody_waitsForNoAnswer() throws Exception {
        ChannelTransport transport = new ChannelTransport(
                "a",
                (to, kind, content) -> asked.add(to),
                new PeerAuthorizer(member -> true, () -> VoterConfiguration.NONE));
        try (JChannel channel =
                new JChannel(transport, directory, new NAKACK2().useMcastXmit(false), new UNICAST3(), new GMS())) {
            channel.connect("directory-test");
            assertTrue(isOver());
            connected.set(new TreeSet<>(List.of("a", "b", "c")));
            assertFalse(isOver());
            assertEquals(Set.of("b", "c"), asked);
        }
    }

    private boolean isOver() {
        Responses responses = new Responses(true);
        directory.findMembers(List.of(), true, responses);
        return responses.isDone();
    }
}
