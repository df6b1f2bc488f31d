package io.wgfabric.scale.agents;

import static io.wgfabric.simulation.internal.machine.ExternalCommandRunner.args;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.protocol.internal.access.ClusterServices;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.NodeRuntime;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/**
 * Tests the native executable in a cluster with JVM nodes. Requires dig, and an executable that {@code ./fabric} has
 * added to its installation. {@code -Dfabric.members=10000} is the size of the large netmap.
 */
@Tag("native")
final class NativeAgentTest extends NamespaceTestBase {
    private static final Path CHECKOUT = Path.of("..").toAbsolutePath().normalize();

    private final Path executable = CHECKOUT.resolve("target/fabric")
            .resolve(Files.readString(CHECKOUT.resolve("target/fabric/current")).strip())
            .resolve("fabric-native");

    private final NodeDriver nativePeer = cluster.addPeer(withRuntime(addHost("native"), NodeRuntime.NATIVE));
    private final NodeDriver jvmPeer = cluster.addPeer(withRuntime(addHost("jvm"), NodeRuntime.JVM));

    NativeAgentTest() throws IOException {
        super(ClusterDriver.of(1, 0)
                .withRoutedNetwork()
                .withLauncher(CHECKOUT.resolve("fabric"))
                .start());
    }

    private static NamespaceTestHost withRuntime(NamespaceTestHost host, NodeRuntime runtime) {
        host.setWrapper(List.of("env", "FABRIC_RUNTIME=" + runtime.name().toLowerCase(Locale.ROOT)));
        return host;
    }

    @Order(1)
    @Test
    void nativeAndJvmAgentsConnectAndRotateKeys() {
        assertEquals(NodeRuntime.JVM, cluster.manager().runtime());
        assertEquals(NodeRuntime.NATIVE, nativePeer.runtime());
        assertEquals(NodeRuntime.JVM, jvmPeer.runtime());

        for (NodeDriver peer : List.of(nativePeer, jvmPeer)) {
            cluster.rotateKeys(peer);
            cluster.awaitMesh().requireComplete();
        }
        await("a direct path", () -> nativePeer.reaches(jvmPeer.v4()) && nativePeer.isDirect(jvmPeer));
    }

    /** Each runtime rotates the keys, so that the other also reads files that it has not written. */
    @Order(2)
    @Test
    void nodeChangesItsRuntimeWithItsDataDirectory() {
        changeRuntime(nativePeer, NodeRuntime.JVM);
        changeRuntime(nativePeer, NodeRuntime.NATIVE);
        changeRuntime(jvmPeer, NodeRuntime.NATIVE);
        changeRuntime(jvmPeer, NodeRuntime.JVM);
    }

    private void changeRuntime(NodeDriver peer, NodeRuntime runtime) {
        String key = peer.publicKey();
        peer.host().powerOff();
        withRuntime(peer.host(), runtime);

        peer.restart();

        assertEquals(runtime, peer.runtime());
        peer.host().awaitPing(cluster.manager().v4());
        assertEquals(key, peer.publicKey());
        cluster.rotateKeys(peer);
        cluster.awaitMesh().requireComplete();
    }

    @Order(3)
    @Test
    void executableHidesItsTokenAndStartsWithoutWarnings() {
        String token = cluster.peerToken().text();
        NodeDriver peer = cluster.createNode(NodeRole.PEER, addHost("direct"));
        peer.host().setCommand(List.of(executable.toString()));

        peer.host().start(Map.of(), args("peer", "join", "--name", peer.name(), "--token", token));
        peer.awaitReady();
        peer.host().awaitPing(cluster.manager().v4());

        String processes = peer.host().sh("ps -eww -o args");
        assertTrue(processes.contains("peer join --name " + peer.name()), "the agent is not in the process list");
        assertFalse(processes.contains(token), "the token is in the process list");
        assertNoWarning(peer.host().output());
    }

    @Order(4)
    @Test
    void userspacePeerStartsWithoutWarningsAndHandlesSignals() {
        NamespaceTestHost host = addHost("userspace");
        host.setCommand(List.of(executable.toString()));

        host.start(
                Map.of("FABRIC_TOKEN", cluster.peerToken().text()),
                args("peer", "join", "--userspace", "--name", host.name()));
        await("the peer to join", () -> host.output().contains("Joined cluster"));
        cluster.manager().host().awaitPing(addressOf(host));

        assertNoWarning(host.output());

        host.sh("kill -PIPE $1 && kill -TERM $1", host.pid());
        assertEquals(0, host.awaitExit());
    }

    private static void assertNoWarning(String output) {
        assertFalse(output.toLowerCase(Locale.ROOT).contains("warn"), output);
    }

    @Order(5)
    @Test
    void serverCommandStartsTheJvmOrSaysWhatToInstall() throws IOException {
        NamespaceTestHost host = addHost("server");
        List<String> init = args("--verbose", "server", "init", "--setup-only", "--no-tunnel", "--name", "other");
        Path alone = Files.copy(executable, host.disk().resolve("fabric-native"));

        ExternalCommandRunner.Result refused = host.run(args(alone, init));
        assertFalse(refused.ok());
        assertTrue(refused.err().toLowerCase(Locale.ROOT).contains("install"), refused.err());

        ExternalCommandRunner.Result started = host.run(args("env", "FABRIC_BUILD=never", executable, init));
        assertTrue(started.ok() && started.out().contains("is up"), started.out() + started.err());
    }

    /** The CLI checks these keys with a library of the managers. */
    @Order(6)
    @Test
    void appliesAJoinRuleWithKeys() throws IOException {
        NamespaceTestHost host = cluster.manager().host();
        Files.writeString(host.disk().resolve("jwks.json"), """
                {"keys": [{"kty": "OKP", "crv": "Ed25519", "x": "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}]}
                """);
        Path rules = Files.writeString(host.disk().resolve("rules.yaml"), """
                joinRules:
                  - {name: ci, issuer: 'https://ci.example.net', audience: fabric, jwksFile: jwks.json,
                     claims: {sub: build}, tags: [ci]}
                """);
        Path operator = cluster.manager().local().dataDirectory().resolve("operator.json");

        ExternalCommandRunner.Result result =
                host.run(args(executable, "apply", "-f", rules, "--yes", "--context", operator));

        assertTrue(result.ok() && result.out().contains("1 change applied"), result.out() + result.err());
    }

    /** A node in DNS shows that the agent holds the netmap, and the zone in addition. */
    @Order(7)
    @Test
    void largeNetmapFitsTheHeap() {
        setPolicy("{from: ['tag:monitor'], to: ['*']}");
        cluster.peers().forEach(NodeDriver::kill);
        new OfflineNodes(cluster).growClusterTo(Integer.getInteger("fabric.members", 10_000));

        NodeDriver monitor = cluster.addPeer(
                withRuntime(addHost("monitor"), NodeRuntime.NATIVE),
                cluster.createToken(NodeRole.PEER, 1, "--tag", "monitor"));
        assertFollowsNetmap(monitor);

        monitor.host().powerOff();
        monitor.restart();
        assertFollowsNetmap(monitor);
    }

    private void assertFollowsNetmap(NodeDriver monitor) {
        JsonNode member = cluster.restClient().get("/v1/nodes/member-0");
        String address = member.requiredAt("/addresses/0").asString();
        String port = "-p" + ClusterServices.DNS_PORT;
        await(
                "an offline node to be in DNS",
                () -> monitor.run("dig", "+short", port, "@" + monitor.v4(), "member-0.fabric.internal")
                        .out()
                        .contains(address));
        assertTrue(receivesNetmapUpdate(List.of(monitor)));
        assertEquals(NodeRuntime.NATIVE, monitor.runtime());
        assertFalse(monitor.host().output().contains("OutOfMemoryError"), monitor.host()::output);
        System.out.println(
                monitor.host().sh("grep VmHWM /proc/$1/status", monitor.host().pid()));
    }
}
