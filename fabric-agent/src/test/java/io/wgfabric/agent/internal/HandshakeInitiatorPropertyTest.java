package io.wgfabric.agent.internal;

import static io.wgfabric.agent.internal.TestFixtures.addresses;
import static io.wgfabric.agent.internal.TestFixtures.netmapOf;
import static io.wgfabric.agent.internal.TestFixtures.peerMember;
import static io.wgfabric.agent.internal.TestFixtures.prefixes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.wgfabric.agent.internal.wireguard.DesiredPeer;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.state.KeyRotation;
import io.wgfabric.api.internal.state.KeyRotation.Phase;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.node.NodePublicKeys;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.node.WireGuardKeys;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests that exactly one of any two nodes initiates the WireGuard handshake, in random meshes. */
class HandshakeInitiatorPropertyTest {
    private static final int SEEDS = 300;
    private static final int NODES = 8;
    private static final List<Phase> PHASES = List.of(Phase.values());

    private final List<WireGuardKeys> keys =
            Stream.generate(WireGuardKeys::generate).limit(NODES).toList();

    private Member member(int number, Random random) {
        List<Address> underlay = new ArrayList<>();
        if (random.nextInt(3) > 0) {
            underlay.add(Address.parse("192.0.2." + number));
        }
        if (random.nextInt(3) == 0) {
            underlay.add(Address.parse("2001:db8::" + number));
        }
        KeyRotation rotation = null;
        if (random.nextBoolean()) {
            Phase phase = PHASES.get(random.nextInt(PHASES.size()));
            rotation = new KeyRotation(phase, Instant.EPOCH, new Revision(1));
        }
        Instant joined = Instant.EPOCH.plusSeconds(random.nextInt(3)); // Some nodes share a join time.
        NodePublicKeys publicKeys = keys.get(number - 1).publicKeys();
        return peerMember(number, publicKeys, addresses("100.64.0." + number), underlay, joined, rotation);
    }

    private DesiredPeer desiredPeer(Netmap netmap, int from, int to) {
        Member self = netmap.members().get(from);
        String id = netmap.members().get(to).id().text();
        return DesiredTunnelStateFactory.of(netmap, self, keys.get(from)).peers().stream()
                .filter(peer -> peer.nodeId().equals(id))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void everyPairHasExactlyOneInitiator() {
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            List<Member> members = new ArrayList<>();
            for (int number = 1; number <= NODES; number++) {
                members.add(member(number, random));
            }
            Netmap netmap = netmapOf(5, prefixes("100.64.0.0/16"), members);
            for (int a = 0; a < NODES; a++) {
                for (int b = 0; b < a; b++) {
                    assertSingleInitiator(netmap, a, b, "seed " + seed + ": nodes " + a + " and " + b);
                }
            }
        }
    }

    private void assertSingleInitiator(Netmap netmap, int a, int b, String context) {
        DesiredPeer forward = desiredPeer(netmap, a, b);
        DesiredPeer reverse = desiredPeer(netmap, b, a);
        assertNotEquals(forward.initiator(), reverse.initiator(), context);
        assertEquals(forward.slot(), reverse.slot(), context);
        DesiredPeer responder = forward.initiator() ? reverse : forward;
        assertNull(responder.mainEndpoint(), context);
        assertNull(responder.spareEndpoint(), context);
        assertEquals(0, responder.keepaliveSeconds(), context);
        Member responderNode = netmap.members().get(forward.initiator() ? b : a);
        Member initiator = netmap.members().get(forward.initiator() ? a : b);
        if (responderNode.endpoints().addresses().isEmpty()) {
            String message = context + ": a reachable node must not initiate to an unreachable one";
            assertEquals(List.of(), initiator.endpoints().addresses(), message);
        }
    }
}
