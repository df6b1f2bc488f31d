package io.wgfabric.simulation.containers;

import com.github.dockerjava.api.exception.DockerException;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.Network.Ipam;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.simulation.machine.TestClusterException;
import java.util.List;
import java.util.Map;

/**
 * The Docker bridge network that serves as the underlay. Each container has a static address that survives a disconnect
 * and reconnect. Thread-safe.
 */
final class DockerBridge implements AutoCloseable {
    private static final int MAX_ATTEMPTS = 5;

    private final String id;
    private final Prefix subnet;

    private DockerBridge(String id, Prefix subnet) {
        this.id = id;
        this.subnet = subnet;
    }

    /**
     * Creates a bridge network on a free subnet.
     *
     * @throws TestClusterException if Docker has no free subnet
     */
    static DockerBridge create(String name, Map<String, String> labels) {
        for (int attempt = 1; ; attempt++) {
            Prefix subnet = findFreeSubnet(name, labels);
            try {
                return new DockerBridge(
                        createNetwork(
                                name, labels, new Ipam().withConfig(new Ipam.Config().withSubnet(subnet.toString()))),
                        subnet);
            } catch (DockerException e) {
                // Another process took the subnet in the meantime.
                if (attempt == MAX_ATTEMPTS) {
                    throw new TestClusterException("cannot create Docker network: " + e.getMessage(), e);
                }
            }
        }
    }

    /**
     * Returns a free subnet chosen by Docker. Static container addresses require an explicitly configured subnet, so
     * this method creates a temporary network, reads its subnet and removes it.
     */
    private static Prefix findFreeSubnet(String name, Map<String, String> labels) {
        String probe = createNetwork(name + "-probe", labels, new Ipam());
        try {
            List<Ipam.Config> configs = DockerEngine.client()
                    .inspectNetworkCmd()
                    .withNetworkId(probe)
                    .exec()
                    .getIpam()
                    .getConfig();
            return configs.stream()
                    .map(config -> Prefix.parse(String.valueOf(config.getSubnet())))
                    .filter(Prefix::isV4)
                    .findFirst()
                    .orElseThrow(() -> new TestClusterException("Docker did not assign an IPv4 subnet to the network"));
        } finally {
            DockerEngine.client().removeNetworkCmd(probe).exec();
        }
    }

    private static String createNetwork(String name, Map<String, String> labels, Ipam ipam) {
        return DockerEngine.client()
                .createNetworkCmd()
                .withName(name)
                .withDriver("bridge")
                .withLabels(labels)
                .withIpam(ipam)
                .exec()
                .getId();
    }

    String id() {
        return id;
    }

    Prefix subnet() {
        return subnet;
    }

    void disconnect(String container) {
        DockerEngine.client()
                .disconnectFromNetworkCmd()
                .withContainerId(container)
                .withNetworkId(id)
                .withForce(true)
                .exec();
    }

    void connect(String container, Address address) {
        DockerEngine.client()
                .connectToNetworkCmd()
                .withContainerId(container)
                .withNetworkId(id)
                .withContainerNetwork(new ContainerNetwork()
                        .withIpamConfig(new ContainerNetwork.Ipam().withIpv4Address(address.toString())))
                .exec();
    }

    @Override
    public void close() {
        DockerEngine.client().removeNetworkCmd(id).exec();
    }
}
