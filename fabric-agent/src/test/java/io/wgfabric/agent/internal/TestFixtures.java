package io.wgfabric.agent.internal;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.paths.PeerPath;
import io.wgfabric.agent.internal.wireguard.DesiredPeer;
import io.wgfabric.agent.internal.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.state.KeyRotation;
import io.wgfabric.api.mesh.MeshSettings.Topology;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.protocol.internal.crypto.PresharedKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.function.Executable;

/** Factory methods and assertions that the agent's tests share. */
public final class TestFixtures {
    private TestFixtures() {}

    public static List<Address> addresses(String... texts) {
        return Stream.of(texts).map(Address::parse).toList();
    }

    public static List<Prefix> prefixes(String... texts) {
        return Stream.of(texts).map(Prefix::parse).toList();
    }

    public static PublicKey testKey(long number) {
        byte[] bytes = new byte[PublicKey.BYTES];
        bytes[0] = (byte) number;
        return PublicKey.of(bytes);
    }

    public static PresharedKey testPsk(int number) {
        byte[] bytes = new byte[PresharedKey.BYTES];
        bytes[0] = (byte) number;
        return PresharedKey.of(bytes);
    }

    public static Member peerMember(
            long id,
            NodePublicKeys keys,
            List<Address> overlay,
            List<Address> underlay,
            @Nullable KeyRotation rotation) {
        NodeName name = new NodeName("n" + id);
        NodeEndpoints endpoints = new NodeEndpoints(underlay, 51820, 51821);
        return new Member(NodeId.of(id), name, NodeRole.PEER, overlay, keys, endpoints, null, rotation);
    }

    public static Netmap netmapOf(long revision, List<Prefix> pools, List<Member> members) {
        return new Netmap(ClusterId.of(1), 1, new Revision(revision), 1420, pools, members);
    }

    public static Netmap netmapOf(
            List<Prefix> pools, List<Member> members, Topology topology, Netmap.@Nullable SpokeConfig spoke) {
        return new Netmap(ClusterId.of(1), 1, new Revision(5), 1420, pools, members, 1, null, topology, spoke);
    }

    public static ObservedInterfaceState upInterface(@Nullable PublicKey key, Map<PublicKey, ObservedPeerState> peers) {
        return new ObservedInterfaceState(true, true, 1420, key, 51820, Set.of(), peers, Map.of());
    }

    /** Returns the state of a node that has only its main WireGuard interface. */
    public static ObservedWireGuardState mainOnly(@Nullable PublicKey key, Map<PublicKey, ObservedPeerState> peers) {
        return new ObservedWireGuardState(upInterface(key, peers), ObservedInterfaceState.absent());
    }

    public static void assertFailsWith(Class<? extends Throwable> type, String messagePart, Executable action) {
        String message = String.valueOf(assertThrows(type, action).getMessage());
        assertTrue(message.contains(messagePart), message);
    }

    /** Returns a peer without PSKs. No agent arbitrates handshakes here, so only the initiator gets endpoints. */
    public static DesiredPeer desiredPeer(
            String nodeId,
            Set<Prefix> allowedIps,
            PublicKey mainKey,
            @Nullable PublicKey spareKey,
            int slot,
            boolean initiator,
            @Nullable Endpoint mainEndpoint,
            @Nullable Endpoint spareEndpoint,
            int keepaliveSeconds) {
        return new DesiredPeer(
                nodeId,
                allowedIps,
                mainKey,
                spareKey,
                slot,
                initiator ? mainEndpoint : null,
                initiator ? spareEndpoint : null,
                initiator ? keepaliveSeconds : 0,
                PresharedKey.NONE,
                PresharedKey.NONE,
                false,
                0,
                0);
    }

    /** Returns the paths of a node whose pairs all have traffic, for which the keepalive stands in. */
    public static Map<NodeId, PeerPath> activePaths(Netmap netmap, Member self) {
        Endpoint proxy = Endpoint.parse("127.81.0.1:61000");
        return netmap.members().stream()
                .filter(peer -> netmap.hasTunnel(self, peer))
                .collect(Collectors.toMap(Member::id, peer -> {
                    boolean usesSpare = self.preparesSpare() || self.usesSpare() || peer.usesSpare();
                    return new PeerPath(proxy, usesSpare ? proxy : null, true, 25, 0);
                }));
    }
}
