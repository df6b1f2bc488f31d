package io.wgfabric.simulation.internal.containers;

import static io.wgfabric.simulation.internal.containers.DockerEngine.client;

import com.github.dockerjava.api.exception.DockerException;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.Network;
import com.github.dockerjava.api.model.Network.Ipam;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.simulation.TestClusterException;
import java.util.Map;

/**
 * The Docker bridge network that connects the test containers. Containers keep their static addresses when they
 * reconnect. Thread-safe.
 */
record DockerBridge(String id, Prefix subnet) implements AutoCloseable {
    private static final int MAX_ATTEMPTS = 5;

    static DockerBridge create(String name, Map<String, String> labels) {
        for (int attempt = 1; ; attempt++) {
            Prefix subnet = findFreeSubnet(name, labels);
            try {
                Ipam ipam = new Ipam().withConfig(new Ipam.Config().withSubnet(subnet.toString()));
                return new DockerBridge(createNetwork(name, labels, ipam), subnet);
            } catch (DockerException e) {
                // Another process took the subnet in the meantime.
                if (attempt == MAX_ATTEMPTS) {
                    throw new TestClusterException("cannot create Docker network: " + e.getMessage(), e);
                }
            }
        }
    }

    /** Finds a free IPv4 subnet by creating a temporary Docker network. Static addresses need an explicit subnet. */
    private static Prefix findFreeSubnet(String name, Map<String, String> labels) {
        String probe = createNetwork(name + "-probe", labels, new Ipam());
        try {
            Network network = client().inspectNetworkCmd().withNetworkId(probe).exec();
            return network.getIpam().getConfig().stream()
                    .map(config -> Prefix.parse(String.valueOf(config.getSubnet())))
                    .filter(Prefix::isV4)
                    .findFirst()
                    .orElseThrow(() -> new TestClusterException("Docker did not assign an IPv4 subnet to the network"));
        } finally {
            client().removeNetworkCmd(probe).exec();
        }
    }

    private static String createNetwork(String name, Map<String, String> labels, Ipam ipam) {
        return client().createNetworkCmd()
                .withName(name)
                .withDriver("bridge")
                .withLabels(labels)
                .withIpam(ipam)
                .exec()
                .getId();
    }

    void disconnect(String container) {
        client().disconnectFromNetworkCmd()
                .withContainerId(container)
                .withNetworkId(id)
                .withForce(true)
                .exec();
    }

    void connect(String container, Address address) {
        client().connectToNetworkCmd()
                .withContainerId(container)
                .withNetworkId(id)
                .withContainerNetwork(new ContainerNetwork()
                        .withIpamConfig(new ContainerNetwork.Ipam().withIpv4Address(address.toString())))
                .exec();
    }

    @Override
    public void close() {
        client().removeNetworkCmd(id).exec();
    }
}
