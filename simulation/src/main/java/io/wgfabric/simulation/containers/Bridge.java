package io.wgfabric.simulation.containers;

import com.github.dockerjava.api.exception.DockerException;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.Network.Ipam;
import io.wgfabric.api.Address;
import io.wgfabric.api.Prefix;
import io.wgfabric.simulation.machine.LabException;
import java.util.List;
import java.util.Map;

/**
 * The network below the overlay, one bridge of the engine. Every node has an address of its own that stays the same
 * when its container is cut off and connected again. Thread-safe.
 */
final class Bridge implements AutoCloseable {
    private static final int ATTEMPTS = 5;

    private final String id;
    private final Prefix subnet;

    private Bridge(String id, Prefix subnet) {
        this.id = id;
        this.subnet = subnet;
    }

    /** @throws LabException if the engine has no subnet left */
    static Bridge create(String name, Map<String, String> labels) {
        for (int attempt = 1; ; attempt++) {
            Prefix subnet = freeSubnet(name, labels);
            try {
                return new Bridge(
                        make(name, labels, new Ipam().withConfig(new Ipam.Config().withSubnet(subnet.toString()))),
                        subnet);
            } catch (DockerException e) {
                // Somebody else took the subnet in the meantime.
                if (attempt == ATTEMPTS) {
                    throw new LabException("the engine makes no network: " + e.getMessage(), e);
                }
            }
        }
    }

    /**
     * Returns a free subnet that the engine chooses. Containers can have fixed addresses only in a network whose subnet
     * was named, so the engine first makes a network without a name for it, which is removed again.
     */
    private static Prefix freeSubnet(String name, Map<String, String> labels) {
        String probe = make(name + "-probe", labels, new Ipam());
        try {
            List<Ipam.Config> configs = Engine.client()
                    .inspectNetworkCmd()
                    .withNetworkId(probe)
                    .exec()
                    .getIpam()
                    .getConfig();
            return configs.stream()
                    .map(config -> Prefix.parse(String.valueOf(config.getSubnet())))
                    .filter(Prefix::isV4)
                    .findFirst()
                    .orElseThrow(() -> new LabException("the engine gives networks no IPv4 subnet"));
        } finally {
            Engine.client().removeNetworkCmd(probe).exec();
        }
    }

    private static String make(String name, Map<String, String> labels, Ipam ipam) {
        return Engine.client()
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
        Engine.client()
                .disconnectFromNetworkCmd()
                .withContainerId(container)
                .withNetworkId(id)
                .withForce(true)
                .exec();
    }

    void connect(String container, Address address) {
        Engine.client()
                .connectToNetworkCmd()
                .withContainerId(container)
                .withNetworkId(id)
                .withContainerNetwork(new ContainerNetwork()
                        .withIpamConfig(new ContainerNetwork.Ipam().withIpv4Address(address.toString())))
                .exec();
    }

    @Override
    public void close() {
        Engine.client().removeNetworkCmd(id).exec();
    }
}
