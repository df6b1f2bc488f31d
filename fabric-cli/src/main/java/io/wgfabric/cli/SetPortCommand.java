package io.wgfabric.cli;

import io.wgfabric.agent.internal.local.AgentApiClient;
import io.wgfabric.agent.internal.membership.NodeClientFactory;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.devices.GatewaySettings;
import io.wgfabric.api.nodes.ManagerEndpoints;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.cli.support.LocalNodeOptions;
import io.wgfabric.manager.internal.storage.DataDirectory;
import io.wgfabric.peer.internal.node.UserspaceSettings;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import io.wgfabric.protocol.internal.system.UdpPortAvailabilityChecker;
import io.wgfabric.protocol.internal.system.WireGuardPorts;
import io.wgfabric.protocol.internal.wire.UpdateEndpointsRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code fabric peer set-port}. A node publishes the ports in its data directory, and its interfaces follow
 * the netmap. The command stores the ports before it publishes them, or the node would revert the change.
 */
@Command(
        name = "set-port",
        description = "Change the WireGuard ports of this peer or manager, without a restart. Tunnels pause briefly."
                + " The ports persist, unless 'fabric server run' is given others.",
        footer = {"  fabric peer set-port 51830", "  fabric peer set-port 51830 --spare-port 51840"})
final class SetPortCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final long POLL_MILLIS = 200;

    @Mixin
    private LocalNodeOptions nodeOptions = new LocalNodeOptions();

    @Parameters(paramLabel = "PORT", description = "UDP port for WireGuard, e.g. 51830.")
    private int port;

    @Option(
            names = "--spare-port",
            paramLabel = "PORT",
            description = "UDP port of the standby WireGuard interface that carries traffic during key rotation."
                    + " Default: the WireGuard port + 1.")
    private @Nullable Integer sparePort;

    @Override
    public Integer call() throws IOException, InterruptedException {
        WireGuardPorts ports = WireGuardPorts.of(port, sparePort);
        LocalNodeStore store = nodeOptions.agentStore();
        IdentityStore.Identity identity = store.identity();
        if (identity.interfaceName() == null && !identity.runsInUserspace()) {
            throw new IOException("this manager runs without WireGuard (--no-tunnel), so it has no port to change");
        }
        Netmap netmap = store.netmap();
        Netmap.Member self = netmap.member(identity.node())
                .orElseThrow(() -> new IOException("this node is not an active member; see 'fabric node list'"));
        var agent = new AgentApiClient(store);
        requireUsable(ports, netmap, self, heldPorts(agent, self));

        boolean stopped = !agent.isRunning();
        if (stopped) {
            save(store, ports);
        } else {
            saveAndPublish(store, ports);
            awaitListening(agent);
            // This pings the peers in use. Plain WireGuard nodes learn the new port only from a packet.
            var unused = agent.status(false);
        }
        if (identity.runsInUserspace()) {
            UserspaceSettings.load(store).withFixedPorts().save(store);
        }
        nodeOptions.println("Node " + self.name() + " uses UDP ports " + ports + (stopped ? " from its next start" : "")
                + ". Allow them in your firewall.");
        return 0;
    }

    /** Returns the ports that the node itself occupies. A running agent also reserves its spare port. */
    private static List<Integer> heldPorts(AgentApiClient agent, Netmap.Member self) throws IOException {
        int main = agent.listenPort();
        return main != 0 && agent.isRunning() ? List.of(main, self.endpoints().sparePort()) : List.of(main);
    }

    private static void requireUsable(WireGuardPorts ports, Netmap netmap, Netmap.Member self, List<Integer> heldPorts)
            throws IOException {
        GatewaySettings gateways = netmap.gateways();
        if (gateways != null && self.isGateway() && ports.contains(gateways.port())) {
            throw new IOException("this gateway listens for devices on port " + gateways.port() + "; choose another");
        }
        for (int candidate : List.of(ports.main(), ports.spare())) {
            if (!heldPorts.contains(candidate) && !UdpPortAvailabilityChecker.isFree(candidate)) {
                throw new IOException("UDP port " + candidate + " is in use; choose another"
                        + (candidate == ports.spare() ? " with --spare-port" : ""));
            }
        }
    }

    private void save(LocalNodeStore store, WireGuardPorts ports) throws IOException {
        IdentityStore.Identity identity = store.identity();
        if (identity.role() == NodeRole.MGMT) {
            DataDirectory.saveWireGuardPorts(nodeOptions.store().directory(), ports.main(), ports.spare());
        } else {
            store.identityStore().saveIdentity(identity.withPorts(ports.main(), ports.spare()));
        }
    }

    private void saveAndPublish(LocalNodeStore store, WireGuardPorts ports) throws IOException {
        ControlPlaneClient client = NodeClientFactory.of(store);
        String path = "/v1/nodes/" + store.identity().node();
        record Published(NodeEndpoints endpoints, @Nullable ManagerEndpoints services) {}
        Published node = client.call("GET", path, null, Published.class);
        save(store, ports);
        try {
            var request = new UpdateEndpointsRequest(ports.applyTo(node.endpoints()), node.services());
            client.call("PUT", path + "/endpoints", request, Void.class);
        } catch (ControlPlaneException e) {
            save(store, WireGuardPorts.of(node.endpoints()));
            throw e;
        }
    }

    private void awaitListening(AgentApiClient agent) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (agent.listenPort() != port) {
            if (System.nanoTime() - deadline > 0) {
                throw new IOException(
                        "port " + port + " is set, but the interface does not use it yet; run 'fabric doctor'");
            }
            Thread.sleep(POLL_MILLIS);
        }
    }
}
