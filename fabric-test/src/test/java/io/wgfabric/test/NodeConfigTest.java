package io.wgfabric.test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.configs.NodeConfig;
import io.wgfabric.api.internal.CommandRejectedException;
import io.wgfabric.api.mesh.MeshSettings.Topology;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.core.internal.nodes.NodeCommands.UpdateNode;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what a configuration lists, and its wg-quick form. */
final class NodeConfigTest extends InMemoryFabricTestBase {
    private static final String KEY_FILE = "/etc/wireguard/wg0.key";

    private Map<String, String> allowedIps(NodeInfo node) {
        return config(node).peers().stream()
                .collect(Collectors.toMap(
                        peer -> peer.name().text(), peer -> peer.allowedIps().toString()));
    }

    private void assertNoWgQuick(ProblemType reason, String text, NodeInfo node) {
        NodeConfig config = config(node);
        assertFails(reason, text, () -> config.toWgQuick(KEY_FILE));
    }

    private void approveRoute(NodeInfo router, String subnet) {
        submit(new AdvertiseRoutes(router.id(), List.of(Prefix.parse(subnet))));
        fabric.routes().approve(router.id().text(), List.of(subnet));
    }

    @Test
    void versionIsThatOfTheRead() {
        NodeInfo box = join("box");
        config(box);
        fabric.tokens().issue();
        assertEquals(internals.fabric().view().stateVersion(), config(box).version());
    }

    @Test
    void meshNodeAcceptsEachAddressOnlyFromItsOwner() {
        joinHub();
        NodeInfo box = join("box");
        join("hidden");
        NodeInfo router = join("router", "192.0.2.4");
        approveRoute(router, "192.168.7.0/24");
        approveRoute(join("exit", "192.0.2.5"), "0.0.0.0/0");
        fabric.nodes().quarantine(join("bad", "192.0.2.6").id().text(), "suspicious");

        assertEquals(
                Map.of(
                        "manager",
                        "[10.20.0.1/32]",
                        "hub",
                        "[10.20.0.2/32]",
                        "hidden",
                        "[10.20.0.4/32]",
                        "router",
                        "[10.20.0.5/32, 192.168.7.0/24]",
                        "exit",
                        "[10.20.0.6/32]"),
                allowedIps(box));
    }

    @Test
    void spokeSeesOnlyItsHub() {
        NodeInfo hub = joinHub();
        NodeInfo box = join("box");
        join("other", "192.0.2.3");
        fabric.mesh().update(settings -> settings.withTopology(Topology.HUB));

        NodeConfig config = config(box);
        assertEquals("""
                [Interface]
                # box, %s
                Address = 10.20.0.3/32
                ListenPort = 51820
                MTU = 1420
                PostUp = wg set %%i private-key /etc/wireguard/wg0.key

                [Peer]
                # hub
                PublicKey = %s
                AllowedIPs = 10.20.0.0/16, 10.20.0.2/32
                Endpoint = 192.0.2.1:51820
                PersistentKeepalive = 25
                """.formatted(config.version(), hub.keys().main()), config.toWgQuick(KEY_FILE));
        assertEquals(
                Map.of("manager", "[10.20.0.1/32]", "box", "[10.20.0.3/32]", "other", "[10.20.0.4/32]"),
                allowedIps(hub));
    }

    @Test
    void refusesWgQuickUnderAccessPolicy() {
        NodeInfo box = join("box");
        fabric.policy().set(AccessPolicy.EMPTY);
        assertNoWgQuick(ProblemType.NODE_WRONG_STATE, "access policy", box);
    }

    @Test
    void refusesWgQuickForTheNodeOfATenant() {
        assertNoWgQuick(ProblemType.NODE_WRONG_STATE, "access policy", joinTenant("acme", "box"));
    }

    @Test
    void refusesWgQuickWithPresharedKeys() {
        fabric.mesh().setPresharedKeys(true);
        assertNoWgQuick(ProblemType.NODE_WRONG_STATE, "pre-shared keys", join("box"));
    }

    @Test
    void refusesWgQuickDuringKeyRotation() {
        NodeInfo box = join("box");
        NodeInfo other = joinAgent("other", "192.0.2.2");
        fabric.keys().rotateNode(other.id().text());
        assertNoWgQuick(ProblemType.ROTATION_WRONG_PHASE, "key rotation", box);
    }

    @Test
    void refusesWgQuickForNodeWithAgent() {
        assertNoWgQuick(ProblemType.NODE_WRONG_STATE, "expect it to run an agent", joinAgent("box", "192.0.2.2"));
    }

    @Test
    void nodeCannotDeclareItselfPlain() {
        NodeEndpoints fixed = NodeEndpoints.fixedAt(List.of(), 51820);
        assertThrows(IllegalArgumentException.class, () -> joinRequest("token", fixed));
        var update = new UpdateNode(joinAgent("box", "192.0.2.2").id(), fixed, null);
        var rejected = assertThrows(CommandRejectedException.class, () -> submit(update));
        assertTrue(rejected.rejection().message().contains("cannot switch"), rejected::getMessage);
    }

    @Test
    void refusesKeyRotationOfPlainNode() {
        join("box");

        assertFails(ProblemType.INVALID, "plain WireGuard", () -> fabric.keys().rotateNode("box"));
    }

    @Test
    void refusesWgQuickForNodesThatForward() {
        NodeInfo router = join("router");
        approveRoute(router, "192.168.7.0/24");
        assertNoWgQuick(ProblemType.NODE_WRONG_STATE, "forwarding", router);
        assertNoWgQuick(ProblemType.NODE_WRONG_STATE, "forwarding", joinHub());
    }

    @ParameterizedTest
    @ValueSource(strings = {"x.key", "/a; reboot", "/a\nPostUp = id", "/a\n", "/$(id)", "/a#b", "/%i", "/Zm9v+A="})
    void rejectsKeyFileThatAShellWouldInterpret(String path) {
        NodeConfig config = config(join("box"));
        var thrown = assertThrows(IllegalArgumentException.class, () -> config.toWgQuick(path));
        assertFalse(String.valueOf(thrown.getMessage()).contains(path));
    }
}
