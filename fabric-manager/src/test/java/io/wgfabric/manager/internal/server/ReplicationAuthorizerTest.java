package io.wgfabric.manager.internal.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.identity.OperatorRole;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.ManagerEndpoints;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.core.internal.cluster.ClusterCommands.BootstrapCluster;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.crypto.ManagerEncryptionKey;
import io.wgfabric.core.internal.log.InMemoryReplicatedLog;
import io.wgfabric.core.internal.log.MemberAccess;
import io.wgfabric.core.internal.machine.ReplicaFactory;
import io.wgfabric.core.internal.nodes.NodeCommands.JoinNode;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.ReleaseNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.UpdateNode;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.core.internal.tokens.TokenCommands.CreateToken;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ReplicationAuthorizerTest {
    private static final ClusterId CLUSTER = ClusterId.of(1);

    private final FabricStateReplica fabric = ReplicaFactory.open(new InMemoryReplicatedLog(), InstantSource.system());
    private final ReplicationAuthorizer authorizer = new ReplicationAuthorizer(fabric::view);
    private int requests;

    @BeforeEach
    void bootstrapCluster() {
        submit(new BootstrapCluster(
                CLUSTER,
                1,
                List.of(Prefix.parse("10.0.0.0/16")),
                Bytes.of(new byte[] {1}),
                new TreeMap<>(),
                new TreeMap<>(),
                new Operator(OperatorId.of(1), "admin", OperatorRole.ADMIN, Bytes.of(new byte[32]))));
        TokenId token = TokenId.of(1);
        submit(new CreateToken(
                token,
                NodeRole.MGMT,
                null,
                Duration.ofHours(1),
                3,
                Collections.emptySortedSet(),
                null,
                false,
                false,
                null,
                null,
                null,
                null,
                null,
                null));
        for (int manager = 1; manager <= 3; manager++) {
            submit(
                    new Actor(Actor.Kind.TOKEN, token.text(), "192.0.2.1"),
                    new JoinNode(
                            token,
                            NodeId.of(manager),
                            NodeRole.MGMT,
                            new NodeName("m" + manager),
                            new NodePublicKeys(key(2 * manager), key(2 * manager + 1)),
                            new NodeEndpoints(List.of(Address.parse("192.0.2.1")), 51820, 51821),
                            new ManagerEndpoints(
                                    "m:7443",
                                    "m:7800",
                                    1,
                                    ManagerEncryptionKey.generate().publicKey())));
        }
    }

    @AfterEach
    void close() {
        fabric.close();
    }

    private void submit(Command command) {
        submit(Actor.system("test"), command);
    }

    private void submit(Actor actor, Command command) {
        fabric.submit(actor, new RequestId("r" + requests++), command)
                .toCompletableFuture()
                .join()
                .orThrow();
    }

    private static PublicKey key(int seed) {
        return PublicKey.of(ByteBuffer.allocate(PublicKey.BYTES)
                .putInt(seed)
                .put(31, (byte) 1)
                .array());
    }

    private MemberAccess accessOf(int manager) {
        return authorizer.accessOf(NodeId.of(manager).text());
    }

    /** Verifies that peers may not connect to a manager's Raft port. Their tunnels make the port reachable. */
    @Test
    void deniesPeerOverlayAddresses() throws Exception {
        joinPeer(11, null);
        joinPeer(12, Address.parse("10.0.200.7"));

        assertTrue(authorizer.isAllowedSource(overlayAddress(2)));
        assertFalse(authorizer.isAllowedSource(overlayAddress(11)));
        assertFalse(authorizer.isAllowedSource(overlayAddress(12)));
        assertTrue(
                new ReplicationAuthorizer(() -> null).isAllowedSource(overlayAddress(11)),
                "all sources should be allowed before the state is loaded");
        assertTrue(authorizer.isAllowedSource(InetAddress.getByName("192.0.2.1")));
        assertTrue(
                authorizer.isAllowedSource(InetAddress.getByName("10.0.200.8")),
                "an unallocated pool address may be an underlay address and should be allowed");
        submit(
                new Actor(Actor.Kind.MANAGER, NodeId.of(2).text(), "192.0.2.1"),
                new UpdateNode(
                        NodeId.of(2),
                        new NodeEndpoints(List.of(Address.parse("10.0.200.7")), 51820, 51821),
                        new ManagerEndpoints(
                                "m:7443",
                                "m:7800",
                                1,
                                ManagerEncryptionKey.generate().publicKey())));
        assertTrue(authorizer.isAllowedSource(overlayAddress(12)), "a manager's underlay address should be allowed");
    }

    private void joinPeer(int number, @Nullable Address address) {
        TokenId token = TokenId.of(number);
        submit(new CreateToken(
                token,
                NodeRole.PEER,
                null,
                Duration.ofHours(1),
                1,
                Collections.emptySortedSet(),
                address,
                false,
                false,
                null,
                null,
                null,
                null,
                null,
                null));
        NodeName name = new NodeName("p" + number);
        NodePublicKeys keys = new NodePublicKeys(key(2 * number), key(2 * number + 1));
        NodeEndpoints endpoints = new NodeEndpoints(List.of(Address.parse("192.0.2.9")), 51820, 51821);
        submit(
                new Actor(Actor.Kind.TOKEN, token.text(), "192.0.2.9"),
                new JoinNode(token, NodeId.of(number), NodeRole.PEER, name, keys, endpoints, null));
    }

    private InetAddress overlayAddress(int node) {
        Node found = fabric.view().node(NodeId.of(node)).orElseThrow();
        return found.addresses().get(0).toInetAddress();
    }

    @Test
    @Tag("slow")
    void deniesOnlyAManagerWithATombstone() {
        submit(new RemoveNode(NodeId.of(3), "test"));
        assertEquals(MemberAccess.ALLOWED, accessOf(1));
        assertEquals(MemberAccess.DENIED, accessOf(3));
        assertEquals(MemberAccess.UNKNOWN, accessOf(9));
        assertEquals(
                MemberAccess.UNKNOWN,
                new ReplicationAuthorizer(() -> null).accessOf(NodeId.of(1).text()));
        assertEquals(MemberAccess.DENIED, authorizer.accessOf("invalid ID"));
    }

    @Test
    void deniesQuarantinedManagerUntilReleased() {
        submit(new QuarantineNode(NodeId.of(2), "test"));
        assertEquals(MemberAccess.DENIED, accessOf(2));
        submit(new ReleaseNode(NodeId.of(2)));
        assertEquals(MemberAccess.ALLOWED, accessOf(2));
    }
}
