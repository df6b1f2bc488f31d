package io.wgfabric.simulation.internal.containers;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.exception.DockerException;
import com.github.dockerjava.api.exception.NotFoundException;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.Network;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.testcontainers.DockerClientFactory;

/** Manages the containers and networks of test clusters in the local Docker engine. Thread-safe. */
final class DockerEngine {
    /** The label that identifies the cluster of a container or network. */
    static final String CLUSTER_LABEL = "io.wgfabric.cluster";

    /** The label that identifies the process that created a container or network. */
    static final String OWNER_LABEL = "io.wgfabric.owner";

    private static final Logger LOG = Logger.getLogger(DockerEngine.class.getName());

    /** Strong references to the disabled loggers. A garbage-collected logger would lose its log level. */
    private static final List<Logger> SILENCED_LOGGERS =
            List.of(Logger.getLogger("org.testcontainers"), Logger.getLogger("tc"));

    static {
        SILENCED_LOGGERS.forEach(logger -> logger.setLevel(Level.OFF));
    }

    private DockerEngine() {}

    static DockerClient client() {
        return DockerClientFactory.instance().client();
    }

    /** Returns the reason why the given images cannot run on this host, or empty if they can. */
    static Optional<String> unavailableReason(List<String> images) {
        try {
            for (String image : images) {
                client().inspectImageCmd(image).exec();
            }
            return Optional.empty();
        } catch (NotFoundException e) {
            return Optional.of(
                    "Docker image not found (need " + String.join(", ", images) + "); run deploy/images/build");
        } catch (IllegalStateException | DockerException e) {
            return Optional.of("cannot connect to Docker; start Docker or set DOCKER_HOST");
        }
    }

    /** Returns whether Docker can start a privileged container. An engine that is itself unprivileged cannot. */
    static boolean allowsPrivileged(String image) {
        String id = client().createContainerCmd(image)
                .withLabels(labels("probe"))
                .withEntrypoint("/bin/sleep", "0")
                .withHostConfig(HostConfig.newHostConfig().withPrivileged(true))
                .exec()
                .getId();
        try {
            client().startContainerCmd(id).exec();
            return true;
        } catch (DockerException e) {
            return false;
        } finally {
            client().removeContainerCmd(id).withForce(true).exec();
        }
    }

    static Map<String, String> labels(String cluster) {
        return Map.of(CLUSTER_LABEL, cluster, OWNER_LABEL, owner(ProcessHandle.current()));
    }

    /** Returns an ID for the process that owns a Docker resource. Includes the start time because PIDs are reused. */
    private static String owner(ProcessHandle process) {
        long start = process.info().startInstant().map(Instant::toEpochMilli).orElse(0L);
        return hostName() + "/" + process.pid() + "/" + start;
    }

    private static String hostName() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException e) {
            return "localhost";
        }
    }

    /**
     * Returns whether the process that created a Docker resource has exited. {@code owner} is the resource's owner
     * label. False for a process on another host.
     */
    static boolean isAbandoned(String owner) {
        String[] parts = owner.split("/", -1);
        if (parts.length != 3 || !parts[0].equals(hostName())) {
            return false;
        }
        try {
            return ProcessHandle.of(Long.parseLong(parts[1]))
                    .filter(process -> owner(process).equals(owner))
                    .isEmpty();
        } catch (NumberFormatException e) {
            return false;
        }
    }

    /** Removes the containers and networks left behind by killed processes. Returns the number of containers. */
    static int removeAbandoned() {
        int removed = 0;
        for (Container container : client().listContainersCmd()
                .withShowAll(true)
                .withLabelFilter(List.of(OWNER_LABEL))
                .exec()) {
            if (isAbandoned(container.getLabels().getOrDefault(OWNER_LABEL, ""))) {
                remove(container.getId());
                removed++;
            }
        }
        for (Network network : client().listNetworksCmd().exec()) {
            if (isAbandoned(network.getLabels().getOrDefault(OWNER_LABEL, ""))) {
                tryRemoveNetwork(network);
            }
        }
        return removed;
    }

    // Best effort: Docker can report an empty network as in use until it restarts.
    private static void tryRemoveNetwork(Network network) {
        try {
            client().removeNetworkCmd(network.getId()).exec();
        } catch (DockerException e) {
            LOG.warning("Cannot remove abandoned Docker network " + network.getName() + ": " + e.getMessage());
        }
    }

    private static List<Container> containers(String cluster) {
        return client().listContainersCmd()
                .withShowAll(true)
                .withLabelFilter(Map.of(CLUSTER_LABEL, cluster))
                .exec();
    }

    static void removeContainers(String cluster) {
        containers(cluster).forEach(container -> remove(container.getId()));
    }

    static List<String> resourceNames(String cluster) {
        List<String> names = new ArrayList<>();
        containers(cluster).forEach(container -> names.addAll(List.of(container.getNames())));
        for (Network network : client().listNetworksCmd().exec()) {
            if (cluster.equals(network.getLabels().get(CLUSTER_LABEL))) {
                names.add(network.getName());
            }
        }
        return names;
    }

    static void remove(String container) {
        try {
            client().removeContainerCmd(container)
                    .withForce(true)
                    .withRemoveVolumes(true)
                    .exec();
        } catch (NotFoundException e) {
            LOG.log(Level.FINE, "Container {0} was already removed", container);
        }
    }
}
