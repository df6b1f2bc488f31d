package io.wgfabric.simulation;

import io.wgfabric.agent.Agent;
import io.wgfabric.agent.JoinClient;
import io.wgfabric.agent.NodeStore;
import io.wgfabric.agent.wireguard.ActualInterface;
import io.wgfabric.agent.wireguard.ActualNetwork;
import io.wgfabric.agent.wireguard.NetworkChange;
import io.wgfabric.agent.wireguard.NetworkConfigException;
import io.wgfabric.agent.wireguard.RouteConfig;
import io.wgfabric.agent.wireguard.WireGuardBackend;
import io.wgfabric.agent.wireguard.WireGuardBackends;
import io.wgfabric.api.Address;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Role;
import io.wgfabric.javalin.cli.FabricMain;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Does what an agent does from its start until it rests, in a process of its own: what Java loads here is what an agent
 * needs, and an archive of no more than that takes less memory in each agent. It has the manager of {@link Rehearsal},
 * and a tunnel that asks nothing of the system.
 */
final class AgentRehearsal {
    /** The folders of the agent's jar with the classes that come into use with a real tunnel. */
    private static final List<String> TUNNEL = List.of("io/wgfabric/agent/paths", "io/wgfabric/agent/wireguard");

    /** The environment variable with a token that admits two peers. */
    static final String TOKEN = "FABRIC_TOKEN";

    private static final int PATIENCE_SECONDS = 60;

    private AgentRehearsal() {}

    /** @param arguments a folder that is free */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        Path folder = Path.of(arguments[0]);
        Rehearsal.command("peer", "join", "--token", "none", "--data", folder.toString());
        var unusedStatus = FabricMain.run("peer", "join", "--token", "none", "--data", folder.toString());
        String token = Objects.requireNonNull(System.getenv(TOKEN), TOKEN);
        NodeStore store = join(folder.resolve("p1"), token);
        Heard heard = new Heard();
        try (Agent agent = Agent.start(store, List.of(), heard)) {
            // The first peer is told of this second one.
            var unused = join(folder.resolve("p2"), token);
            if (!heard.enough.await(PATIENCE_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException("the agent " + agent.identity().name() + " heard of no other");
            }
        }
        useSystem();
        Rehearsal.loadClasses(List.of("fabric-agent"), TUNNEL);
        System.exit(0);
    }

    private static NodeStore join(Path folder, String token) throws IOException {
        NodeStore store = new NodeStore(folder);
        NodeName name = new NodeName(String.valueOf(folder.getFileName()));
        int port = Rehearsal.freePort();
        var unused = JoinClient.join(
                store, new JoinClient.JoinOptions(token, Role.PEER, name, null, port, port - 1, "127.0.0.1", null));
        return store;
    }

    /**
     * Uses what a real tunnel does: it runs programs, talks to one through a socket in the file system, and measures
     * peers.
     */
    static void useSystem() throws IOException, InterruptedException {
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
        try {
            // The program 'true' is run in the place of each one, so nothing is changed, and no rule is found after it.
            Address own = Address.parse("192.0.2.1");
            WireGuardBackends.open("wgf0", Set.of(), List.of("true"))
                    .applyRouting(new RouteConfig(
                            List.of(own),
                            List.of(own.toPrefix()),
                            List.of(),
                            List.of(),
                            Set.of(),
                            Set.of(1),
                            Set.of(),
                            Set.of(),
                            false));
        } catch (NetworkConfigException e) {
            // What was loaded until here is archived.
        }
    }

    /**
     * Takes the place of a tunnel. It never finds an interface, so the agent wants to make it, with all other nodes as
     * peers.
     */
    private static final class Heard implements WireGuardBackend {
        /** Counts the configuration at the start, and the one with one more peer. */
        private final CountDownLatch enough = new CountDownLatch(2);

        private int most = -1;

        @Override
        public ActualNetwork read() {
            return new ActualNetwork(ActualInterface.absent(), ActualInterface.absent());
        }

        @Override
        public void apply(List<NetworkChange> changes) {
            for (NetworkChange change : changes) {
                if (change instanceof NetworkChange.SetPrivateKey key
                        && key.peers().size() > most) {
                    most = key.peers().size();
                    enough.countDown();
                }
            }
        }

        @Override
        public void tearDown() {
            // There is nothing to remove.
        }

        @Override
        public String description() {
            return "none";
        }
    }
}
