package io.wgfabric.simulation.internal.containers;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.simulation.ContainerPrivilege;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.ParallelTaskRunner;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.machine.TestHost;
import io.wgfabric.simulation.internal.machine.TestNetwork;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.opentest4j.TestAbortedException;

/**
 * A test network of Docker containers on this host. It requires the images built by {@code deploy/images/build}.
 * Containers left behind by a killed process are removed on the next run.
 */
public final class ContainerNetwork extends TestNetwork {
    private static final AtomicInteger COUNTER = new AtomicInteger();

    /** The directory at which an application's container finds the class path of this JVM. */
    static final String CLASS_PATH_MOUNT = "/opt/application";

    private final String id = "wgfabric-" + ProcessHandle.current().pid() + "-" + COUNTER.incrementAndGet();
    private final DockerBridge underlay = DockerBridge.create(id, DockerEngine.labels(id));
    private final List<ContainerTestHost> machines = new ArrayList<>();
    private final String tag;
    private final boolean privileged;
    private final List<String> mountedClassPath = new ArrayList<>();

    private ContainerNetwork(String tag, boolean privileged, Path logDirectory) {
        super(logDirectory);
        this.tag = tag;
        this.privileged = privileged;
        closeOnShutdown();
    }

    /** Creates a Docker test network. The tag selects the images. Throws if Docker or an image is missing. */
    public static TestNetwork open(
            String tag, ContainerPrivilege privilege, Path logDirectory, Consumer<String> progress) {
        unavailableReason(tag).ifPresent(reason -> {
            throw new TestClusterException(reason);
        });
        if (DockerEngine.removeAbandoned() > 0) {
            progress.accept("Removed leftover containers from an earlier run that was killed");
        }
        boolean denied =
                privilege == ContainerPrivilege.AUTO && !DockerEngine.allowsPrivileged(image(NodeRole.PEER, tag));
        if (denied) {
            progress.accept(
                    "Docker does not allow privileged containers; falling back to " + ContainerPrivilege.NET_ADMIN);
        }
        return new ContainerNetwork(tag, privilege != ContainerPrivilege.NET_ADMIN && !denied, logDirectory);
    }

    /** Returns the reason why a container network cannot be created on this host, or empty if it can. */
    public static Optional<String> unavailableReason(String tag) {
        return DockerEngine.unavailableReason(List.of(image(NodeRole.MGMT, tag), image(NodeRole.PEER, tag)));
    }

    /** Skips the calling test and prints the reason. With {@code -Dfabric.engine=required}, fails the test instead. */
    public static void skipTest(String reason) {
        if ("required".equals(System.getProperty("fabric.engine"))) {
            throw new TestClusterException(reason);
        }
        System.out.println("Skipping test: " + reason);
        throw new TestAbortedException(reason);
    }

    private static String image(NodeRole role, String tag) {
        return "wireguard-fabric/" + (role == NodeRole.MGMT ? "manager:" : "agent:") + tag;
    }

    String image(NodeRole role) {
        return image(role, tag);
    }

    /**
     * Returns the command that runs a main class from this JVM's class path in a container, on the image's Java
     * runtime. That runtime has only the JDK modules that a manager needs. Pass the command to {@link
     * TestHost#setApplication}.
     */
    public synchronized List<String> javaCommand(List<String> options, Class<?> mainClass) {
        if (mountedClassPath.isEmpty()) {
            Path copies = TestFileUtils.createDirectories(classPathDirectory());
            for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
                Path source = Path.of(entry);
                if (!entry.isEmpty() && Files.exists(source)) {
                    String name = mountedClassPath.size() + "-" + source.getFileName();
                    TestFileUtils.copyRecursively(source, copies.resolve(name));
                    mountedClassPath.add(CLASS_PATH_MOUNT + "/" + name);
                }
            }
        }
        return ExternalCommandRunner.args(
                "/opt/fabric/java/bin/java", options, "-cp", String.join(":", mountedClassPath), mainClass.getName());
    }

    Path classPathDirectory() {
        return directory().resolve("class-path");
    }

    DockerBridge underlay() {
        return underlay;
    }

    boolean isPrivileged() {
        return privileged;
    }

    @Override
    public String id() {
        return id;
    }

    @Override
    public synchronized TestHost add(String name, NodeRole role, int number) {
        requireOpen();
        ContainerTestHost machine = new ContainerTestHost(this, name, role, address(underlay.subnet(), role, number));
        machines.add(machine);
        return machine;
    }

    @Override
    protected void removeMachines() {
        ParallelTaskRunner.map(
                machines, machine -> TestFileUtils.write(logDirectory().resolve(machine + ".log"), machine.remove()));
        // Another thread may have been starting a container concurrently.
        DockerEngine.removeContainers(id);
        underlay.close();
    }

    @Override
    public List<String> leakedResources() {
        return ExternalCommandRunner.args(DockerEngine.resourceNames(id), super.leakedResources());
    }
}
