package io.wgfabric.cli.cds;

import io.wgfabric.agent.internal.Agent;
import io.wgfabric.agent.internal.backend.WireGuardBackendFactory;
import io.wgfabric.agent.internal.firewall.ForwardingConfigurator;
import io.wgfabric.agent.internal.firewall.HostInterfaces;
import io.wgfabric.agent.internal.firewall.PacketFilterConfigFactory;
import io.wgfabric.agent.internal.firewall.PacketFilterRenderer;
import io.wgfabric.agent.internal.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.internal.wireguard.RouteConfig;
import io.wgfabric.agent.internal.wireguard.WireGuardBackend;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.cli.FabricMain;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapVerifier;
import io.wgfabric.protocol.internal.node.JoinClient;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.relay.StunMessage;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import io.wgfabric.protocol.internal.udp.UdpEventLoop;
import io.wgfabric.protocol.internal.udp.UdpSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.Type;

/**
 * A sample agent workload for generating a JVM class data sharing (CDS) archive. It uses a fake WireGuard backend and
 * its own process, so that the archive holds only what agents need. {@link CdsTrainingRun} starts its manager.
 */
final class AgentCdsTrainingRun {
    /** The packages to preload for the class data sharing archive. The fake WireGuard backend does not use them. */
    private static final List<String> TUNNEL_PACKAGES = List.of(
            "io/wgfabric/agent/internal/backend",
            "io/wgfabric/agent/internal/dns",
            "io/wgfabric/agent/internal/firewall",
            "io/wgfabric/agent/internal/paths",
            "io/wgfabric/agent/internal/relay",
            "io/wgfabric/agent/internal/routing",
            "io/wgfabric/agent/internal/system",
            "io/wgfabric/agent/internal/wireguard");

    /** The environment variable that holds the join token. The token must allow two uses. */
    static final String TOKEN_VARIABLE = "FABRIC_TOKEN";

    private static final int TIMEOUT_SECONDS = 60;

    private AgentCdsTrainingRun() {}

    /** @param args an unused directory for the node data */
    public static void main(String[] args) throws IOException, InterruptedException {
        Path directory = Path.of(args[0]);
        // Both commands fail after parsing their options, before they change the host.
        var unusedStatus = FabricMain.run("peer", "join", "--token", "none", "--data", directory.toString());
        CdsTrainingRun.runCli("peer", "run", "--data", directory.toString());
        String token = Objects.requireNonNull(System.getenv(TOKEN_VARIABLE), TOKEN_VARIABLE);
        LocalNodeStore store = join(directory.resolve("p1"), token);
        FakeBackend backend = new FakeBackend();
        try (Agent agent = Agent.start(store, List.of(), backend)) {
            // Joining a second peer sends a netmap update to the first.
            var unused = join(directory.resolve("p2"), token);
            if (!backend.configured.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException("agent " + agent.identity().name()
                        + " timed out waiting to configure a tunnel to a newly joined peer");
            }
        }
        renderPacketFilter(store);
        // Agents look up short names, and the first query loads a class for each type of record.
        var unusedQuery =
                Message.newQuery(Record.newRecord(Name.root, Type.A, DClass.IN)).toWire();
        exerciseSystemApis();
        CdsTrainingRun.loadClasses(List.of("fabric-agent"), TUNNEL_PACKAGES);
        System.exit(0);
    }

    /** Renders the firewall rules without installing them. Only lambdas that have run are archived. */
    private static void renderPacketFilter(LocalNodeStore store) throws IOException {
        var verifier = new NetmapVerifier(
                store.identity().cluster(), store.identityStore()::trustedCas, InstantSource.system());
        Netmap netmap = verifier.restore(store.netmapFile().read().orElseThrow())
                .verified()
                .netmap();
        Netmap.Member self = netmap.member(store.identity().node()).orElseThrow();
        var config = PacketFilterConfigFactory.of(netmap, self, ForwardingConfigurator.Config.NONE);
        var unused = PacketFilterRenderer.render("wgf0", config, HostInterfaces.NONE);
    }

    private static LocalNodeStore join(Path directory, String token) throws IOException {
        LocalNodeStore store = new LocalNodeStore(directory);
        NodeName name = new NodeName(String.valueOf(directory.getFileName()));
        int port = CdsTrainingRun.freePort();
        var unused = JoinClient.join(
                store, new JoinClient.JoinOptions(token, NodeRole.PEER, name, null, port, port - 1, "127.0.0.1", null));
        return store;
    }

    /** Loads the JDK classes for subprocesses and sockets. The fake WireGuard backend would not load them. */
    static void exerciseSystemApis() throws IOException, InterruptedException {
        Process process = new ProcessBuilder("true").start();
        process.getInputStream().readAllBytes();
        process.onExit().join();
        try (ServerSocketChannel server =
                        ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(null);
                SocketChannel client = SocketChannel.open(server.getLocalAddress())) {
            client.write(ByteBuffer.allocate(1));
            Files.delete(((UnixDomainSocketAddress) server.getLocalAddress()).getPath());
        }
        DatagramChannel.open().close();
        exerciseUdp();
        try {
            // Every command is replaced by 'true', so nothing changes and no routing rule is found afterwards.
            Address address = Address.parse("192.0.2.1");
            WireGuardBackendFactory.open("wgf0", Set.of(), List.of("true"))
                    .applyRouting(new RouteConfig(
                            List.of(address),
                            List.of(address.toPrefix()),
                            List.of(),
                            List.of(),
                            List.of(),
                            Set.of(),
                            Set.of(1),
                            Set.of(),
                            Set.of(),
                            Set.of(),
                            false,
                            RouteConfig.ExitDns.NONE));
        } catch (NetworkConfigException e) {
            // Expected. The classes loaded so far are archived.
        }
    }

    /** Loads the classes for the agent's UDP sockets, by sending a batch of checks over the loopback interface. */
    private static void exerciseUdp() throws InterruptedException {
        CountDownLatch received = new CountDownLatch(2);
        Bytes key = StunMessage.newTransaction();
        try (UdpEventLoop loop = new UdpEventLoop("fabric-training")) {
            var unused = loop.call(() -> {
                InetAddress loopback = InetAddress.getLoopbackAddress();
                UdpSocket socket = UdpSocket.bind(
                        loop,
                        new InetSocketAddress(loopback, 0),
                        (self, datagram, sender) -> StunMessage.parse(datagram)
                                .filter(message -> message.isSignedWith(key))
                                .ifPresent(message -> received.countDown()));
                byte[] check = StunMessage.builder(StunMessage.REQUEST, key).sign(key);
                loop.newTimer(() -> {
                            socket.send(new InetSocketAddress(loopback, socket.port()), check);
                            socket.send(new InetSocketAddress(loopback, socket.port()), check);
                        })
                        .schedule(1);
                return socket;
            });
            var unusedResult = received.await(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        }
    }

    /** A fake WireGuard backend that reports no interfaces. This makes the agent reapply its full configuration. */
    private static final class FakeBackend implements WireGuardBackend {
        /** Counts down when the agent applies a WireGuard configuration. The second configuration adds a peer. */
        private final CountDownLatch configured = new CountDownLatch(2);

        private int maxPeers = -1;

        @Override
        public ObservedWireGuardState read() {
            return new ObservedWireGuardState(ObservedInterfaceState.absent(), ObservedInterfaceState.absent());
        }

        @Override
        public void apply(List<WireGuardChange> changes) {
            for (WireGuardChange change : changes) {
                if (change instanceof WireGuardChange.SetPrivateKey key
                        && key.peers().size() > maxPeers) {
                    maxPeers = key.peers().size();
                    configured.countDown();
                }
            }
        }

        @Override
        public void tearDown() {
            // Nothing to remove.
        }

        @Override
        public String description() {
            return "none";
        }
    }
}
