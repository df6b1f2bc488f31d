package io.wgfabric.agent.internal.membership;

import io.wgfabric.agent.internal.backend.WireGuardBackendFactory;
import io.wgfabric.agent.internal.desired.RouteConfigFactory;
import io.wgfabric.agent.internal.dns.DnsConfigurator;
import io.wgfabric.agent.internal.firewall.FirewallAllowRules;
import io.wgfabric.agent.internal.firewall.FirstPacketQueue;
import io.wgfabric.agent.internal.firewall.ForwardingConfigurator;
import io.wgfabric.agent.internal.firewall.HostInterfaces;
import io.wgfabric.agent.internal.firewall.NftablesFirewall;
import io.wgfabric.agent.internal.gateway.AgentlessDeviceGateway;
import io.wgfabric.agent.internal.settings.HostSettingsStore;
import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.wireguard.RouteConfig;
import io.wgfabric.agent.internal.wireguard.WireGuardBackend;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.local.LocalApiConnection;
import io.wgfabric.protocol.internal.local.LocalApiMethod;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Permanently removes the local node from its cluster. */
public final class ClusterLeaveClient {
    private static final Logger LOGGER = System.getLogger(ClusterLeaveClient.class.getName());

    private static final int TEARDOWN_ATTEMPTS = 4;
    private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(10);

    private ClusterLeaveClient() {}

    /**
     * Removes this node from the cluster. Then deletes the node's interfaces and erases its data directory. A running
     * agent detects this and exits.
     *
     * @throws ControlPlaneException if no manager is reachable, in which case nothing has changed
     * @throws NetworkConfigException if the interfaces cannot be deleted
     */
    public static void leave(LocalNodeStore store) throws IOException {
        IdentityStore.Identity identity = store.identity();
        NodeId node = identity.node();
        flushFlows(store);
        try (ControlPlaneClient client = NodeClientFactory.of(store)) {
            client.call("DELETE", "/v1/nodes/" + node, null, Void.class);
        } catch (ControlPlaneException e) {
            boolean alreadyRemoved = e.is(ProblemType.NODE_REMOVED)
                    || e.is(ProblemType.NODE_TIMED_OUT)
                    || e.is(ProblemType.NODE_UNKNOWN);
            if (!alreadyRemoved) {
                throw e;
            }
        }
        tearDownWithRetry(store);
        store.erase();
    }

    /** Makes a running agent report its last flows while the managers still accept them. */
    private static void flushFlows(LocalNodeStore store) {
        try {
            var unused = LocalApiConnection.call(store.apiSocket(), LocalApiMethod.FLUSH_FLOWS, "", FLUSH_TIMEOUT);
        } catch (IOException e) {
            LOGGER.log(Level.DEBUG, "Leaving without a last flow report: {0}", e.getMessage());
        }
    }

    /** A running agent cleans up concurrently, and erases the data directory once it has succeeded. */
    private static void tearDownWithRetry(LocalNodeStore store) throws IOException {
        for (int attempt = 1; store.hasJoined(); attempt++) {
            try {
                tearDown(store);
                return;
            } catch (IOException | NetworkConfigException e) {
                if (attempt == TEARDOWN_ATTEMPTS) {
                    throw e;
                }
                ControlPlaneClient.sleepBeforeRetry();
            }
        }
    }

    /** Deletes the node's interfaces and reverts its host configuration without contacting the cluster. */
    public static void tearDown(LocalNodeStore store) throws IOException {
        IdentityStore.Identity identity = store.identity();
        String interfaceName = identity.interfaceName();
        if (interfaceName != null) {
            WireGuardBackend tunnel =
                    WireGuardBackendFactory.openForMaintenance(interfaceName, store.wireGuardPublicKeys());
            tunnel.tearDown();
            Set<Integer> ports = new TreeSet<>(publishedPorts(store, identity));
            ports.addAll(new AgentlessDeviceGateway(store, identity, InstantSource.system()).tearDown());
            NftablesFirewall firewall = new NftablesFirewall();
            var resources = new HostResources(interfaceName);
            Set<String> interfaces = resources.wireGuardInterfaces();
            new ForwardingConfigurator(resources, new HostSettingsStore(store).forwarding(), firewall)
                    .apply(ForwardingConfigurator.Config.NONE, HostInterfaces.read(interfaces));
            new FirstPacketQueue(firewall, interfaceName).remove();
            new DnsConfigurator(store.identity(), List.of(), firewall).clear();
            new FirewallAllowRules(interfaces).apply(List.of(), false);
            tunnel.applyRouting(RouteConfig.empty(ports));
            firewall.deleteAll(resources);
        }
    }

    /** Returns the ports for which the agent last installed routing rules. The identity may have others. */
    private static Set<Integer> publishedPorts(LocalNodeStore store, IdentityStore.Identity identity) {
        try {
            return store.netmap()
                    .member(identity.node())
                    .map(RouteConfigFactory::ports)
                    .orElse(Set.of());
        } catch (IOException e) {
            return Set.of();
        }
    }
}
