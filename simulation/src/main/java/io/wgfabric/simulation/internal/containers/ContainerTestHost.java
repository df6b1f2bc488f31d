package io.wgfabric.simulation.internal.containers;

import static io.wgfabric.simulation.internal.containers.DockerEngine.client;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.exception.DockerException;
import com.github.dockerjava.api.exception.InternalServerErrorException;
import com.github.dockerjava.api.model.AccessMode;
import com.github.dockerjava.api.model.Bind;
import com.github.dockerjava.api.model.Capability;
import com.github.dockerjava.api.model.Device;
import com.github.dockerjava.api.model.HealthCheck;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.Volume;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.TestHost;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.testcontainers.containers.ContainerLaunchException;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.output.FrameConsumerResultCallback;
import org.testcontainers.containers.output.OutputFrame;
import org.testcontainers.containers.output.ToStringConsumer;
import org.testcontainers.containers.startupcheck.StartupCheckStrategy;
import org.testcontainers.images.builder.Transferable;
import org.testcontainers.utility.DockerImageName;

/** A test machine backed by a Docker container. Killing its main process also ends all its other processes. */
final class ContainerTestHost extends TestHost {
    private static final int CPU_SHARES = 1024;

    /** The relative CPU weight of a manager's container. It approximates a dedicated machine on a busy host. */
    private static final int MANAGER_WEIGHT = 16;

    private static final int MAX_PAUSE_ATTEMPTS = 10;
    private static final String TOKEN_FILE = "/run/fabric/token";
    private static final int OWNER_READ_ONLY = 0400;
    private static final String TUN = "/dev/net/tun";

    /**
     * The sysctls that a node needs but cannot set from inside a container. Docker disables IPv6 unless the network has
     * it. Reverse path filtering is loose (RFC 3704 section 2.4) because overlay and underlay paths differ. Forwarding
     * is enabled because managers act as relays.
     */
    private static final Map<String, String> SYSCTLS = Map.of(
            "net.ipv6.conf.all.disable_ipv6", "0",
            "net.ipv6.conf.default.disable_ipv6", "0",
            "net.ipv4.conf.all.rp_filter", "2",
            "net.ipv4.ip_forward", "1",
            "net.ipv6.conf.all.forwarding", "1");

    private final ReentrantLock shellLock = new ReentrantLock();

    private final GenericContainer<?> container;
    private final DockerBridge underlay;
    private final Address address;
    private final Path classPathDirectory;
    private volatile @Nullable PersistentShell shell;
    private volatile int outputOffset;

    /** The owner of the data directory, as which one-off {@code fabric} commands run. */
    private volatile String user = "fabric";

    ContainerTestHost(ContainerNetwork network, String name, NodeRole role, Address address) {
        super(name, "/tmp/lab");
        this.address = address;
        underlay = network.underlay();
        classPathDirectory = network.classPathDirectory();
        container = new GenericContainer<>(DockerImageName.parse(network.image(role)));
        container
                .withImagePullPolicy(image -> false)
                .withLabels(DockerEngine.labels(network.id()))
                .withEnv("FABRIC_NAME", name)
                .withEnv("FABRIC_ADVERTISE", address.toString())
                .withStartupCheckStrategy(new NoOpStartupCheck());
        container.withCreateContainerCmdModifier(command -> {
            HostConfig hostConfig = HostConfig.newHostConfig()
                    .withNetworkMode(underlay.id())
                    .withSysctls(SYSCTLS)
                    .withCpuShares((role == NodeRole.MGMT ? MANAGER_WEIGHT : 1) * CPU_SHARES);
            if (network.isPrivileged()) {
                hostConfig.withPrivileged(true);
            } else {
                hostConfig.withCapAdd(Capability.NET_ADMIN).withDevices(new Device("rwm", TUN, TUN));
            }
            // Health checks are unused here and would add load with a hundred containers.
            command.withHostConfig(hostConfig)
                    .withHealthcheck(new HealthCheck().withTest(List.of("NONE")))
                    .withHostName(name)
                    .withName(network.id() + "-" + name)
                    .withIpv4Address(address.toString());
        });
    }

    /**
     * A container startup check that always succeeds. It keeps Testcontainers from removing an exited container, whose
     * output the test needs.
     */
    private static final class NoOpStartupCheck extends StartupCheckStrategy {
        @Override
        public StartupStatus checkStartupState(DockerClient client, String id) {
            return StartupStatus.SUCCESSFUL;
        }
    }

    @Override
    public Address address() {
        return address;
    }

    /** Replaces the image's entry point. The application runs as root. */
    @Override
    public void setApplication(List<String> command, Map<String, String> environment) {
        user = "root";
        Bind classPath =
                new Bind(classPathDirectory.toString(), new Volume(ContainerNetwork.CLASS_PATH_MOUNT), AccessMode.ro);
        container.withEnv(environment).withCreateContainerCmdModifier(create -> {
            create.withEntrypoint(ExternalCommandRunner.args("/usr/bin/tini", "--", command));
            Objects.requireNonNull(create.getHostConfig()).withBinds(classPath);
        });
    }

    /**
     * Starts the container, by default with the image's entry point. The arguments are ignored. The node bootstraps, joins
     * or resumes depending on its token and data directory. The token is passed in a root-only file so that it never
     * appears in Docker API responses.
     */
    @Override
    public void start(Map<String, String> environment, List<String> arguments) {
        if (container.getContainerId() != null) {
            outputOffset = container.getLogs().length();
            client().startContainerCmd(container.getContainerId()).exec();
            return;
        }
        String token = environment.get("FABRIC_TOKEN");
        if (token != null) {
            container
                    .withCopyToContainer(Transferable.of(token, OWNER_READ_ONLY), TOKEN_FILE)
                    .withEnv("FABRIC_TOKEN_FILE", TOKEN_FILE);
        }
        try {
            container.start();
        } catch (ContainerLaunchException e) {
            throw new TestClusterException("cannot start container " + this + ": " + e.getMessage(), e);
        }
    }

    @Override
    public OptionalInt exitStatus() {
        if (container.getContainerId() == null) {
            return OptionalInt.of(0);
        }
        InspectContainerResponse.ContainerState state =
                container.getCurrentContainerInfo().getState();
        Long status = Boolean.TRUE.equals(state.getRunning()) ? null : state.getExitCodeLong();
        return status == null ? OptionalInt.empty() : OptionalInt.of(status.intValue());
    }

    @Override
    public long pid() {
        return 1;
    }

    @Override
    public String output() {
        return container.getLogs().substring(outputOffset);
    }

    /** Each poll costs the Docker daemon and its client several milliseconds of CPU time. */
    @Override
    public Duration minPollInterval() {
        return Duration.ofMillis(250);
    }

    @Override
    public String readFile(String file) {
        return run("cat", file).out();
    }

    @Override
    public ExternalCommandRunner.Result runProgram(List<String> arguments) {
        return exec(user, ExternalCommandRunner.args("fabric", arguments));
    }

    /** Runs a command in the container. Uses the persistent shell, or {@code docker exec} if that shell is busy. */
    @Override
    public ExternalCommandRunner.Result run(List<String> command) {
        if (!shellLock.tryLock()) {
            return exec("root", command);
        }
        try {
            PersistentShell current = shell;
            if (current == null || !current.isOpen()) {
                current = PersistentShell.open(client(), container.getContainerId());
                shell = current;
            }
            return current.run(command).get(COMMAND_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            closeShell();
            throw timeoutException(command);
        } catch (DockerException | IOException | ExecutionException e) {
            closeShell();
            throw new TestClusterException("cannot run '" + command.get(0) + "' on " + this + ": " + e.getMessage(), e);
        } catch (InterruptedException e) {
            closeShell();
            Thread.currentThread().interrupt();
            throw new TestClusterException("interrupted", e);
        } finally {
            shellLock.unlock();
        }
    }

    private void closeShell() {
        PersistentShell current = shell;
        shell = null;
        if (current != null) {
            try {
                current.close();
            } catch (IOException e) {
                // The shell has already exited.
            }
        }
    }

    private TestClusterException timeoutException(List<String> command) {
        return new TestClusterException(
                "'" + command.get(0) + "' on " + this + " timed out after " + COMMAND_TIMEOUT.toSeconds() + " s");
    }

    private ExternalCommandRunner.Result exec(String asUser, List<String> command) {
        ToStringConsumer out = new ToStringConsumer();
        ToStringConsumer err = new ToStringConsumer();
        try (FrameConsumerResultCallback frames = new FrameConsumerResultCallback()) {
            frames.addConsumer(OutputFrame.OutputType.STDOUT, out);
            frames.addConsumer(OutputFrame.OutputType.STDERR, err);
            String execId = client().execCreateCmd(container.getContainerId())
                    .withAttachStdout(true)
                    .withAttachStderr(true)
                    .withUser(asUser)
                    .withCmd(command.toArray(String[]::new))
                    .exec()
                    .getId();
            var execution = client().execStartCmd(execId).exec(frames);
            if (!execution.awaitCompletion(COMMAND_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                throw timeoutException(command);
            }
            Long status = client().inspectExecCmd(execId).exec().getExitCodeLong();
            return new ExternalCommandRunner.Result(
                    status == null ? -1 : status.intValue(), out.toUtf8String(), err.toUtf8String());
        } catch (DockerException | IOException e) {
            throw new TestClusterException("cannot run '" + command.get(0) + "' on " + this + ": " + e.getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new TestClusterException("interrupted", e);
        }
    }

    @Override
    public void pause() {
        closeShell();
        for (int attemptsLeft = MAX_PAUSE_ATTEMPTS; attemptsLeft > 0; attemptsLeft--) {
            try {
                client().pauseContainerCmd(container.getContainerId()).exec();
                return;
            } catch (InternalServerErrorException e) {
                // Docker gives up after a third of a second, but the kernel can take longer on a busy host.
                if (attemptsLeft == 1 || !String.valueOf(e.getMessage()).contains("unable to freeze")) {
                    throw e;
                }
            }
        }
    }

    @Override
    public void unpause() {
        client().unpauseContainerCmd(container.getContainerId()).exec();
    }

    @Override
    public void kill() {
        closeShell();
        client().killContainerCmd(container.getContainerId()).exec();
        awaitExit();
    }

    @Override
    public void disconnect() {
        underlay.disconnect(container.getContainerId());
    }

    @Override
    public void reconnect() {
        underlay.connect(container.getContainerId(), address);
    }

    @Override
    public void setCpuWeight(int weight) {
        client().updateContainerCmd(container.getContainerId())
                .withCpuShares(weight * CPU_SHARES)
                .exec();
    }

    /** Removes the container and returns its complete log. */
    String remove() {
        closeShell();
        String output = container.getLogs();
        container.stop();
        return output;
    }
}
