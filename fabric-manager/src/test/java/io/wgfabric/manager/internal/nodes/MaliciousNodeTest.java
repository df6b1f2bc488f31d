package io.wgfabric.manager.internal.nodes;

import static io.wgfabric.manager.internal.rest.TestResponse.assertProblem;
import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.keys.KeyCommands.PublishKey;
import io.wgfabric.core.internal.keys.KeyCommands.RotateNodeKey;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.ReleaseNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.UpdateNode;
import io.wgfabric.core.internal.tokens.TokenCommands.RevokeToken;
import io.wgfabric.manager.internal.rest.ManagerTestBase;
import io.wgfabric.manager.internal.rest.OpenApiValidator;
import io.wgfabric.manager.internal.rest.SampleRequests;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.rest.TestResponse;
import io.wgfabric.manager.internal.rest.TestRestClient;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.NodeIdentity;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.security.KeyPair;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.node.ObjectNode;

/** Tests that a manager resists attacks by malicious nodes. The attacks were reported against similar systems. */
class MaliciousNodeTest extends ManagerTestBase {
    private static ObjectNode request(String token) {
        return (ObjectNode) Json.mapper().valueToTree(peerJoinRequest(token, null));
    }

    private TestResponse join(ObjectNode request) throws Exception {
        return postJoin(request.toString());
    }

    // CVE-2026-29194: any host's token could act on any host. AuthorizationMatrixTest covers node IDs.
    @Test
    void nodeCannotActOnOtherNodeByName() throws Exception {
        TestManager.JoinedNode attacker = manager.join("mine");
        TestManager.JoinedNode other = manager.join("other");
        FabricStateView before = manager.view();
        int routes = 0;
        for (String route : OpenApiValidator.of(manager).routes()) {
            if (route.contains(" /v1/nodes/{id}")) {
                routes++;
                String body = SampleRequests.body(route, manager);
                String[] parts = route.replace("{id}", other.name()).split(" ", 2);
                TestRestClient self = manager.clientFor(attacker);
                TestResponse response =
                        body == null ? self.send(parts[0], parts[1]) : self.send(parts[0], parts[1], body);
                assertEquals("not-allowed", response.slug(), route);
            }
        }
        assertTrue(routes >= 9, "expected at least 9 node routes, got " + routes);
        assertEquals(before.nodes(), manager.view().nodes());
    }

    @Test
    void stateMachineRejectsChangesToOtherNodes() throws Exception {
        TestManager.JoinedNode attacker = manager.join("mine");
        TestManager.JoinedNode other = manager.join("other");
        Actor self = new Actor(Actor.Kind.PEER, attacker.id().text(), "127.0.0.1");
        FabricStateView before = manager.view();
        for (Command command : List.of(
                new UpdateNode(other.id(), TestManager.endpoints(), null),
                new RemoveNode(other.id(), "mine now"),
                new QuarantineNode(other.id(), "mine now"),
                new ReleaseNode(other.id()),
                new RotateNodeKey(other.id()),
                new PublishKey(other.id(), InterfaceSlot.MAIN, TestManager.newKey()),
                new RevokeToken(TokenId.of(1), true))) {
            CommandOutcome outcome = manager.context
                    .fabric()
                    .submit(self, new RequestId(UUID.randomUUID().toString()), command)
                    .toCompletableFuture()
                    .join();
            assertTrue(
                    outcome instanceof CommandOutcome.Rejected rejected
                            && rejected.rejection().reason() == ProblemType.NOT_ALLOWED,
                    command.toString());
        }
        assertEquals(before.nodes(), manager.view().nodes());
    }

    // headscale 41d70fe8: the same WireGuard key under another identity.
    @Test
    void rejectsWireGuardKeyOfOtherNode() throws Exception {
        NodeId victim = manager.join("first").id();
        NodePublicKeys victimKeys = manager.view().node(victim).orElseThrow().keys();
        String token = manager.issueToken(NodeRole.PEER, 0).text();
        PublicKey unusedKey = TestManager.newKey();
        for (NodePublicKeys taken : List.of(
                new NodePublicKeys(victimKeys.main(), unusedKey),
                new NodePublicKeys(victimKeys.spare(), unusedKey),
                new NodePublicKeys(unusedKey, victimKeys.main()),
                new NodePublicKeys(victimKeys.spare(), victimKeys.main()))) {
            ObjectNode request = request(token);
            request.set("keys", Json.mapper().valueToTree(taken));
            assertProblem("key-taken", join(request));
        }
        ObjectNode duplicateKeys = request(token);
        duplicateKeys.putObject("keys").put("main", unusedKey.toString()).put("spare", unusedKey.toString());
        assertProblem("invalid", join(duplicateKeys));

        TestManager.JoinedNode second = manager.join("second");
        manager.submit(new RotateNodeKey(second.id()));
        Map<String, Object> publish = Map.of("slot", "spare", "key", victimKeys.main());
        TestResponse published = manager.clientFor(second).send("POST", "/v1/nodes/" + second.id() + "/keys", publish);
        assertProblem("key-taken", published);
        Set<PublicKey> keys = new HashSet<>();
        for (Node node : manager.view().nodes()) {
            for (InterfaceSlot slot : InterfaceSlot.values()) {
                assertTrue(keys.add(node.keys().key(slot)), node.name() + " has a duplicate WireGuard key");
            }
        }
    }

    // CVE-2025-62820: a node could send from addresses that were not its own.
    @Test
    void nodesGetOnlyTheirOwnDistinctAddresses() throws Exception {
        TestManager.JoinedNode node = manager.join("one");
        manager.join("two");
        Netmap netmap = fetchNetmap(node);
        Set<Prefix> assigned = new HashSet<>();
        for (Netmap.Member member : netmap.members()) {
            for (Address address : member.addresses()) {
                assertEquals(32, address.toPrefix().length());
                assertTrue(assigned.add(address.toPrefix()), address + " is assigned twice");
                assertTrue(netmap.pools().stream().anyMatch(pool -> pool.contains(address)));
            }
        }
        assertEquals(3, assigned.size(), "expected one address per node");

        // A node has no way to request more addresses, and an address cannot be assigned to a second node.
        ObjectNode withAllowedIps = request(manager.issueToken(NodeRole.PEER, 1).text());
        withAllowedIps.putArray("allowedIps").add("0.0.0.0/0");
        assertEquals(1, join(withAllowedIps).json().at("/node/addresses").size());
        assertTrue(fetchNetmap(node).members().stream()
                .allMatch(member -> member.subnetRoutes().isEmpty()));
        Address taken = node.joinResponse().node().addresses().get(0);
        Map<String, Object> body = Map.of("role", "peer", "uses", 1, "address", taken.toString());
        assertProblem("address-taken", manager.operatorClient().send("POST", "/v1/tokens", body));
    }

    // headscale #1824: revocation was by certificate fingerprint, so a renewed certificate was accepted again.
    @Test
    void revocationAppliesToAllCertificatesOfNode() throws Exception {
        TestManager.JoinedNode peer = manager.join("peer");
        CertificateAuthority ca = manager.context.keyring().ca();
        KeyPair renewed = KeyPairs.generateP256();
        NodeIdentity identity = new NodeIdentity(manager.context.keyring().cluster(), NodeRole.PEER, peer.id());
        TestRestClient second = new TestRestClient(
                manager.port(),
                TlsContexts.context(
                        renewed.getPrivate(),
                        ca.issueNode(renewed.getPublic(), identity, manager.clock.instant()),
                        ca.certificate(),
                        manager.trust()),
                null);
        assertStatus(200, second.send("GET", "/v1/netmap"));

        manager.submit(new QuarantineNode(peer.id(), "lost"));
        assertProblem("node-quarantined", second.send("GET", "/v1/netmap"));
        assertProblem("node-quarantined", manager.clientFor(peer).send("GET", "/v1/netmap"));
        manager.submit(new RemoveNode(peer.id(), "lost"));
        assertProblem("node-removed", second.send("GET", "/v1/netmap"));
        assertProblem("node-removed", manager.clientFor(peer).send("GET", "/v1/netmap"));
    }

    // nebula-mesh: the server's block list was never sent to agents.
    @Test
    void quarantinedNodeIsRemovedFromNetmap() throws Exception {
        TestManager.JoinedNode good = manager.join("good");
        TestManager.JoinedNode bad = manager.join("bad");
        assertTrue(fetchNetmap(good).member(bad.id()).isPresent());

        manager.submit(new QuarantineNode(bad.id(), "lost"));

        assertFalse(fetchNetmap(good).member(bad.id()).isPresent());
    }

    private Netmap fetchNetmap(TestManager.JoinedNode node) throws Exception {
        String signed = manager.clientFor(node).send("GET", "/v1/netmap").body();
        return manager.netmapVerifier().verify(signed);
    }
}
