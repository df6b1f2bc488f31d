package io.wgfabric.test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.CommandRejectedException;
import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.internal.state.MeshSettings;
import io.wgfabric.api.internal.state.Topology;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.node.AddDeviceRequest;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.api.node.NodeSummary;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.core.NodeConfig;
import io.wgfabric.core.internal.devices.DeviceMessages.SetGatewaysRequest;
import io.wgfabric.core.internal.devices.DeviceService;
import io.wgfabric.core.internal.keys.KeyCommands.RotateNodeKey;
import io.wgfabric.core.internal.mesh.MeshCommands.SetMeshSettings;
import io.wgfabric.core.internal.mesh.PresharedKeyIssuer;
import io.wgfabric.core.internal.nodes.NodeCommands.ApproveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.UpdateNode;
import io.wgfabric.core.internal.policy.PolicyCommands.SetPolicy;
import io.wgfabric.core.internal.presence.NodePresenceTracker;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.ApproveRoutes;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which nodes have a configuration, what it lists, and its wg-quick form. */
final class NodeConfigTest extends InMemoryFabricTestBase {
    private static final String KEY_FILE = "/etc/wireguard/wg0.key";

    private Map<String, String> allowedIps(NodeSummary node) {
        return config(node).peers().stream()
                .collect(Collectors.toMap(
                        peer -> peer.name().text(), peer -> peer.allowedIps().toString()));
    }

    private void assertNoWgQuick(Reason reason, String text, NodeSummary node) {
        NodeConfig config = config(node);
        var rejected = assertThrows(CommandRejectedException.class, () -> config.toWgQuick(KEY_FILE));
        assertEquals(reason, rejected.rejection().reason());
        assertTrue(rejected.rejection().message().contains(text), rejected::getMessage);
    }

    private void approveRoute(NodeSummary router, String subnet) {
        submit(new AdvertiseRoutes(router.id(), List.of(Prefix.parse(subnet))));
        submit(new ApproveRoutes(router.id(), List.of(Prefix.parse(subnet))));
    }

    @Test
    void onlyActiveNodesHaveAConfiguration() {
        assertRejected(Reason.NODE_UNKNOWN, "not a member", fabric.configs().get(NodeId.of(7)));

        var spec = CreateTokenRequest.builder().needsApproval().build();
        NodeSummary box = new TestPeer("box")
                .join(
                        fabric,
                        await(fabric.tokens().issue(SHOP, newRequestId(), spec)).text());
        assertRejected(Reason.NODE_WRONG_STATE, "pending", fabric.configs().get(box.id()));
        submit(new ApproveNode(box.id()));
        assertEquals(box.addresses(), config(box).addresses());
        submit(new QuarantineNode(box.id(), "suspicious"));
        assertRejected(Reason.NODE_WRONG_STATE, "quarantined", fabric.configs().get(box.id()));
        submit(new RemoveNode(box.id(), "returned"));
        assertRejected(Reason.NODE_UNKNOWN, "box was removed", fabric.configs().get(box.id()));
    }

    @Test
    void deviceHasNoConfiguration() {
        joinHub();
        var devices = new DeviceService(
                replica, keyring, fabric.rejections(), new NodePresenceTracker(clock), view -> sealingKey);
        await(devices.setGateways(
                SHOP, newRequestId(), new SetGatewaysRequest(List.of("hub"), null, null, null, null)));
        NodeName name = new NodeName("phone");
        PublicKey key = PublicKey.parse("AQIDBAUGBwgJCgsMDQ4PEBESExQVFhcYGRobHB0eHyA=");
        await(devices.add(
                SHOP, newRequestId(), new AddDeviceRequest(name, key, null, null, null, null, null, null), key));

        NodeId phone = replica.view().node(name).orElseThrow().id();
        assertRejected(Reason.NODE_WRONG_STATE, "device", fabric.configs().get(phone));
    }

    @Test
    void versionIsThatOfTheRead() {
        NodeSummary box = join("box");
        config(box);
        await(fabric.tokens()
                .issue(SHOP, newRequestId(), CreateTokenRequest.builder().build()));
        assertEquals(replica.view().stateVersion(), config(box).version());
    }

    @Test
    void meshNodeAcceptsEachAddressOnlyFromItsOwner() {
        joinHub();
        NodeSummary box = join("box");
        join("hidden");
        NodeSummary router = join("router", "192.0.2.4");
        approveRoute(router, "192.168.7.0/24");
        approveRoute(join("exit", "192.0.2.5"), "0.0.0.0/0");
        submit(new QuarantineNode(join("bad", "192.0.2.6").id(), "suspicious"));

        assertEquals(
                Map.of(
                        "hub",
                        "[10.20.0.1/32]",
                        "hidden",
                        "[10.20.0.3/32]",
                        "router",
                        "[10.20.0.4/32, 192.168.7.0/24]",
                        "exit",
                        "[10.20.0.5/32]"),
                allowedIps(box));
    }

    @Test
    void spokeSeesOnlyItsHub() {
        NodeSummary hub = joinHub();
        NodeSummary box = join("box");
        join("other", "192.0.2.3");
        submit(new SetMeshSettings(new MeshSettings(Topology.HUB, null)));

        NodeConfig config = config(box);
        assertEquals("""
                [Interface]
                # box, %s
                Address = 10.20.0.2/32
                ListenPort = 51820
                MTU = 1420
                PostUp = wg set %%i private-key /etc/wireguard/wg0.key

                [Peer]
                # hub
                PublicKey = %s
                AllowedIPs = 10.20.0.0/16, 10.20.0.1/32
                Endpoint = 192.0.2.1:51820
                PersistentKeepalive = 25
                """.formatted(config.version(), hub.publicKey()), config.toWgQuick(KEY_FILE));
        assertEquals(Map.of("box", "[10.20.0.2/32]", "other", "[10.20.0.3/32]"), allowedIps(hub));
    }

    @Test
    void refusesWgQuickUnderAccessPolicy() {
        NodeSummary box = join("box");
        submit(new SetPolicy(new AccessPolicy(null, List.of(), null)));
        assertNoWgQuick(Reason.NODE_WRONG_STATE, "access policy", box);
    }

    @Test
    void refusesWgQuickForEveryNodeOnceThereAreTenants() {
        NodeSummary outsider = join("outsider");
        assertNoWgQuick(Reason.NODE_WRONG_STATE, "tenants", joinTenant("acme", "box"));
        assertNoWgQuick(Reason.NODE_WRONG_STATE, "tenants", outsider);
    }

    @Test
    void refusesWgQuickWithPresharedKeys() {
        await(new PresharedKeyIssuer(replica, view -> sealingKey).set(SHOP, newRequestId(), true));
        assertNoWgQuick(Reason.NODE_WRONG_STATE, "pre-shared keys", join("box"));
    }

    @Test
    void refusesWgQuickDuringKeyRotation() {
        NodeSummary box = join("box");
        NodeSummary other = joinAgent("other", "192.0.2.2");
        submit(new RotateNodeKey(other.id()));
        assertNoWgQuick(Reason.ROTATION_WRONG_PHASE, "key rotation", box);
    }

    @Test
    void refusesWgQuickForNodeWithAgent() {
        assertNoWgQuick(Reason.NODE_WRONG_STATE, "expect it to run an agent", joinAgent("box", "192.0.2.2"));
    }

    @Test
    void nodeCannotDeclareItselfPlain() {
        NodeEndpoints fixed = NodeEndpoints.fixedAt(List.of(), 51820);
        assertThrows(IllegalArgumentException.class, () -> joinRequest("token", fixed));
        var update =
                new UpdateNode(joinAgent("box", "192.0.2.2").id(), fixed, null);
        var rejected = assertThrows(CommandRejectedException.class, () -> submit(update));
        assertTrue(rejected.rejection().message().contains("cannot switch"), rejected::getMessage);
    }

    @Test
    void refusesKeyRotationOfPlainNode() {
        var rotate = new RotateNodeKey(join("box").id());
        var rejected = assertThrows(CommandRejectedException.class, () -> submit(rotate));
        assertTrue(rejected.rejection().message().contains("plain WireGuard"), rejected::getMessage);
    }

    @Test
    void refusesWgQuickForNodesThatForward() {
        NodeSummary router = join("router");
        approveRoute(router, "192.168.7.0/24");
        assertNoWgQuick(Reason.NODE_WRONG_STATE, "forwarding", router);
        assertNoWgQuick(Reason.NODE_WRONG_STATE, "forwarding", joinHub());
    }

    @ParameterizedTest
    @ValueSource(strings = {"x.key", "/a; reboot", "/a\nPostUp = id", "/a\n", "/$(id)", "/a#b", "/%i", "/Zm9v+A="})
    void rejectsKeyFileThatAShellWouldInterpret(String path) {
        NodeConfig config = config(join("box"));
        var thrown = assertThrows(IllegalArgumentException.class, () -> config.toWgQuick(path));
        assertFalse(String.valueOf(thrown.getMessage()).contains(path));
    }
}
