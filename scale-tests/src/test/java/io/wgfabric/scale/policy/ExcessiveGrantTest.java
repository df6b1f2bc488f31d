package io.wgfabric.scale.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies with real packets that a rule or route cannot grant more than its author intends or may grant. */
@Tag("policy")
final class ExcessiveGrantTest extends NamespaceTestBase {
    private static final Address METADATA = Address.parse("169.254.169.254");
    private static final Address PUBLIC = Address.parse("192.0.2.77");

    private final NodeDriver peer = addPeer("web");

    ExcessiveGrantTest() {
        super(1, "input", "error");
    }

    @Order(1)
    @Test
    void operatorCannotDivertInternetOrMetadataTrafficToDevice() {
        Path operator = network.directory().resolve("alice.json");
        cluster.manager().runCli("operator", "create", "alice", "--role", "operator", "--out", operator);
        peer.host().nft("""
                table inet lab-diverted {
                  chain out {
                    type filter hook postrouting priority 0; oifname "wgf0" ip daddr { %s, %s, 10.7.1.1 } counter
                  }
                }
                """.formatted(METADATA, PUBLIC));
        List<String> routes = List.of("128.0.0.0/1", "169.0.0.0/8", "192.0.2.0/24", "10.7.1.0/24");
        for (String route : routes) {
            attempt(route, "device", "add", "d" + routes.indexOf(route), "--route", route, "--context", operator);
        }
        await(
                "the private route to be installed",
                () -> peer.run("ip", "route", "get", "10.7.1.1").out().contains("wgf0"));

        peer.unreachable(List.of(METADATA, PUBLIC));
        assertEquals(0, peer.host().countedPackets("lab-diverted"), "packets sent to the operator's device");
        peer.unreachable(List.of(Address.parse("10.7.1.1")));
        assertTrue(peer.host().countedPackets("lab-diverted") > 0, "the counter must see routed packets");
    }

    @Order(2)
    @Test
    void subnetRouterDoesNotExposeItsMetadataService() {
        Address metadata = addHostBehind(peer, "100.100.100.200");
        Address server = addHostBehind(peer, "100.100.7.2");
        advertiseAndApprove(peer, "100.100.0.0/16");
        NamespaceTestHost phone = addHost("phone");
        wgQuickUp(phone, addDevice(phone, "phone.conf"));
        phone.awaitPing(server);
        assertTrue(peer.reaches(metadata));
        assertFalse(phone.reaches(metadata));
        assertFalse(policyAllows("/v1/policy/explain?from=phone&port=icmp&to=" + metadata));

        // A compromised node can override the routing rule that keeps such packets out of the tunnel.
        cluster.manager().host().sh("ip rule add pref 100 to $1 lookup 5181", metadata);
        assertTrue(cluster.manager().reaches(server));
        assertFalse(cluster.manager().reaches(metadata));
    }

    @Order(3)
    @ParameterizedTest
    @ValueSource(strings = {"[]", "# [tcp/22]"})
    void emptyPortListOpensNoPort(String ports) {
        setPorts("[tcp/22]");
        await("only port 22 to be open", () -> isOpen(22) && !isOpen(5432));

        setPorts(ports);

        assertTrue(receivesNetmapUpdate(List.of(peer)));
        assertFalse(Await.poll(Duration.ofSeconds(3), () -> isOpen(5432)), "port 5432 was opened");
        assertTrue(isOpen(22));
    }

    private void setPorts(String ports) {
        String policy = "rules:\n  - from: ['*']\n    to: ['*']\n    ports: " + ports + "\n";
        attempt(ports, "policy", "set", TestFileUtils.write(network.directory().resolve("policy.yaml"), policy));
    }

    private void attempt(String input, Object... command) {
        var result = cluster.manager().host().runProgram(ExternalCommandRunner.args(command));
        table.addRow(input, result.ok() ? "none" : result.reason());
    }

    private boolean isOpen(int port) {
        return cluster.manager().host().isConnectionRefused(peer.v4(), port);
    }
}
